import type { GroupKind } from '../../support/group/Member';
import type { Codec } from './releases';

export interface CodecResult {
  /** The number of messages that the brokers have accepted. */
  readonly produced: number;
  /** The number of produced messages that were delivered at least once. */
  readonly delivered: number;
  /** The message formats (`format`) and Fetch versions (`fetch`) that this package's consumers saw, comma-separated. */
  readonly format: string;
  readonly fetch: string;
}

/** The results of testing a ZooKeeper group on a real cluster of one Kafka release. */
export interface MatrixCell {
  /** The name of the release's folder in spec/support/cluster/jars. */
  readonly release: string;
  /** The Kafka version, according to the names of the jars. */
  readonly kafka: string;
  /** The ZooKeeper version that the running server reports. */
  readonly zookeeper: string;
  /** The producer's Kafka version, according to the name of its jar. */
  readonly producer: string;
  readonly codecs: Readonly<Partial<Record<Codec, CodecResult>>>;
  /** The number of messages that the Scala connector received. */
  readonly jvmDelivered: number;
  /** How often the members that use this package have rebalanced, not counting rebalances that changed nothing. */
  readonly rebalances: number;
  readonly date: string;
  /** The git commit that was tested, followed by "+changes" if lib/ had uncommitted changes. */
  readonly commit: string;
  readonly node: string;
  /** Everything that went wrong. */
  readonly errors: readonly string[];
}

/** A `MatrixCell` without the date, commit and Node version, which `codeState` supplies. */
export type CellFindings = Omit<MatrixCell, 'date' | 'commit' | 'node'>;

/** The results of a test on real brokers in which members join, leave and are killed. All members use this package. */
export interface GroupCell {
  readonly kafka: string;
  readonly membership: GroupKind;

  readonly date: string;
  readonly commit: string;
  readonly node: string;
  /** Everything that went wrong. */
  readonly errors: readonly string[];
}

/** The content of results.json. */
export interface MatrixResults {
  readonly cells: readonly MatrixCell[];
  readonly groups?: readonly GroupCell[];
}

/**
 * Returns a copy of `results` with the entries of `newer` added to `cells`, which is sorted by version. A new entry
 * replaces an earlier one for the same Kafka release.
 */
export function withCells(results: MatrixResults, newer: readonly MatrixCell[]): MatrixResults {
  const byRelease = new Map([...results.cells, ...newer].map((cell) => [cell.release, cell]));
  return { ...results, cells: [...byRelease.values()].sort(byVersion) };
}

/**
 * Returns a copy of `results` with `newer` added to `groups`, which is sorted by version. `newer` replaces an earlier
 * entry for the same Kafka release and kind of group.
 */
export function withGroup(results: MatrixResults, newer: GroupCell): MatrixResults {
  const { groups = [] } = results;
  const others = groups.filter(
    ({ kafka, membership }) => kafka !== newer.kafka || membership !== newer.membership,
  );
  const nameOf = ({ kafka, membership }: GroupCell): string => `${kafka} ${membership}`;
  return {
    ...results,
    groups: [...others, newer].sort((a, b) => nameOf(a).localeCompare(nameOf(b), 'en', { numeric: true })),
  };
}

function byVersion(a: MatrixCell, b: MatrixCell): number {
  return a.release.localeCompare(b.release, 'en', { numeric: true });
}
