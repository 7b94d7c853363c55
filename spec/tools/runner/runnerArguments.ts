import { parseArgs } from 'node:util';

import { CLUSTER_KINDS, type ClusterKind } from '../../support/cluster/clusterKinds';

export interface RunnerArguments {
  /** Parts of paths below spec/; empty for all files. */
  readonly patterns: readonly string[];
  /** The clusters for the integration specs, in this order. */
  readonly clusters: readonly ClusterKind[];
  /** Whether the interop specs run all combinations of releases. */
  readonly full: boolean;
}

/** An invalid argument; the message is for the user. */
export class UsageError extends Error {}

/** Parses `[PATTERN...] [--clusters embedded|real|both] [--full]`; throws UsageError. */
export function readArguments(args: readonly string[]): RunnerArguments {
  const { positionals, values } = parse(args);
  const { full } = values;
  if (values.clusters === 'both') return { patterns: positionals, clusters: CLUSTER_KINDS, full };
  const kind = CLUSTER_KINDS.find((known) => known === values.clusters);
  if (kind === undefined) {
    throw new UsageError(
      `--clusters must be one of ${CLUSTER_KINDS.join(', ')}, both, not "${values.clusters}"`,
    );
  }
  return { patterns: positionals, clusters: [kind], full };
}

function parse(args: readonly string[]): {
  positionals: string[];
  values: { clusters: string; full: boolean };
} {
  try {
    return parseArgs({
      args: [...args],
      options: {
        clusters: { type: 'string', default: 'embedded' },
        full: { type: 'boolean', default: false },
      },
      allowPositionals: true,
    });
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}
