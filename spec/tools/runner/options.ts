import { parseArgs } from 'node:util';

import type { Config } from '@jest/types';
import { buildArgv, yargsOptions } from 'jest-cli';

import { CLUSTER_KINDS, type ClusterKind } from '../../support/cluster/clusterKinds';

export const HELP = `Usage: npm test -- [PATTERN...] [OPTION...]

Runs the first tier of specs, which needs only Node. With patterns, runs the files of any tier
whose path contains one of them. A pattern can also be a regular expression.

  --tier ci|release              run that tier, or the parts of it that match the patterns
  --clusters embedded|real|both  the servers for integration specs, without --tier (default: embedded)
  --full                         test all releases and kinds of member
  --slices                       print the release tier's parallel jobs as JSON
  -h, --help                     print this text

Other options go to jest, and "npx jest --help" lists them. For example:

  -t NAME                        run only the tests whose name matches
  -o                             run only the specs that uncommitted changes affect
  --watch                        run specs again when a file changes
  --listTests                    print the files instead of running them
  --coverage                     write coverage/index.html

See docs/internals/contributing.md for more.`;

const OWN = {
  tier: { type: 'string' },
  clusters: { type: 'string', default: 'embedded' },
  full: { type: 'boolean', default: false },
  slices: { type: 'boolean', default: false },
  help: { type: 'boolean', short: 'h', default: false },
} as const;

/** Jest options that do not affect which tests run or what they check. Any other option sets `isPartial`. */
const NEUTRAL = ['coverage', 'maxWorkers', 'runInBand', 'verbose', 'silent'];

export interface Options extends Readonly<Record<'full' | 'slices' | 'help', boolean>> {
  readonly tier: 'ci' | 'release' | undefined;
  readonly kinds: readonly ClusterKind[];
  readonly patterns: readonly string[];
  /** The command-line arguments without the runner's own options. */
  readonly jestArgs: readonly string[];
  /** `jestArgs`, as parsed by jest. */
  readonly jest: Config.Argv;
  /** True if a jest option, such as -t or --shard, may leave out some of the planned tests. */
  readonly isPartial: boolean;
}

export async function readOptions(args: string[]): Promise<Options> {
  const own = parseArgs({ args, options: OWN, strict: false, tokens: true }).tokens.flatMap((token) => {
    // parseArgs reads jest's "-t=hello" as a group of short options, one of which is this runner's -h. So treat an
    // option as the runner's own only if the argument starts with it.
    if (token.kind !== 'option' || !(token.name in OWN) || !args[token.index]?.startsWith(token.rawName))
      return [];
    return token.inlineValue === false ? [token.index, token.index + 1] : [token.index];
  });
  const { values } = parseArgs({ args: args.filter((_, index) => own.includes(index)), options: OWN });
  const { tier, clusters, ...flags } = values;
  if (tier !== undefined && tier !== 'ci' && tier !== 'release') throw new Error(`Unknown tier "${tier}"`);
  const kinds = CLUSTER_KINDS.filter((kind) => clusters === kind || clusters === 'both');
  if (kinds.length === 0) throw new Error(`--clusters must be embedded, real or both, not "${clusters}"`);

  const jestArgs = args.filter((_, index) => !own.includes(index));
  const jest = await buildArgv(jestArgs);
  const ignored = ['_', '$0', ...Object.values(yargsOptions).flatMap(({ alias }) => alias ?? [])];
  const names = Object.keys(jest).filter((name) => !ignored.includes(name));
  // Check for unknown options here, because jest silently ignores them if they have the form --name=value.
  const unknown = names.find((name) => !(name in yargsOptions));
  if (unknown !== undefined) throw new Error(`Unknown option "${unknown}". See "npm test -- --help".`);
  if (jest.config !== undefined) throw new Error('The runner sets --config itself. Use "npx jest" instead.');

  // Jest parses a pattern such as "4.0" as the number 4, so look up the original text.
  const paths = jest._.map((one) => jestArgs.find((arg) => Number(arg) === one) ?? String(one));
  const patterns = [...paths, ...(jest.testPathPatterns ?? [])];
  const isPartial = names.some((name) => !NEUTRAL.includes(name));
  return { ...flags, tier, kinds, patterns, jestArgs, jest, isPartial };
}
