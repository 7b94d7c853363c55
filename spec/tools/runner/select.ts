import path from 'node:path';

import type { Options } from './options';
import { allRuns, isInTier, onClusters, type Run } from './plan';
import { COMMANDS, type Command } from './release';
import { tierOf } from './tiers';

const SPEC = path.resolve(__dirname, '../..');
/**
 * Matches the command-line patterns that are absolute paths or regular expressions. All other patterns are searched for
 * as plain text. A dot alone, as in ".ci.", does not make a pattern a regular expression.
 */
const JEST_PATTERN = /^\/|[\\^$|*+?([]/;

export const belowSpec = (pattern: string): string => pattern.replace(/^(\.\/)?spec\//, '');

/** Returns the spec file runs that the command-line options select. Jest's own options may narrow them further. */
export function selectRuns({ tier, kinds, patterns, jest }: Options): Run[] {
  const isNamed = (run: Run): boolean => namesRun(patterns, run);
  const runs = allRuns().filter(
    (run) => patterns.length === 0 || jest.findRelatedTests === true || isNamed(run),
  );
  return tier
    ? runs.filter((run) => isInTier(run, tier))
    : onClusters(runs, kinds).filter((run) => isNamed(run) || tierOf(run.file) === 'test');
}

export function selectCommands({ patterns }: Options): Command[] {
  return COMMANDS.filter(({ name }) => patterns.length === 0 || matches(patterns, name, [name]));
}

/** Returns the patterns that match none of the given runs and commands. */
export function idlePatterns(
  { patterns }: Options,
  runs: readonly Run[],
  commands: readonly Command[],
): string[] {
  return patterns.filter(
    (pattern) =>
      !runs.some((run) => namesRun([pattern], run)) &&
      !commands.some(({ name }) => matches([pattern], name, [name])),
  );
}

function namesRun(patterns: readonly string[], { file }: Run): boolean {
  return matches(patterns, file, [`spec/${file}`, path.join(SPEC, file)]);
}

function matches(patterns: readonly string[], name: string, fullNames: readonly string[]): boolean {
  return patterns.some((pattern) =>
    JEST_PATTERN.test(pattern)
      ? fullNames.some((full) => full === pattern || new RegExp(pattern).test(full))
      : name.includes(belowSpec(pattern)),
  );
}
