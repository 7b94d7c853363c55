import type { Rule } from '../../tools/schedules/check/Violation';
import * as calls from './calls';
import * as commits from './commits';
import * as leftLoops from './leftLoops';
import * as loops from './loops';
import * as losses from './losses';
import * as lowerOffsets from './lowerOffsets';
import * as owners from './owners';
import * as processes from './processes';
import * as repeats from './repeats';
import * as settling from './settling';
import * as starts from './starts';
import * as stays from './stays';
import * as storedCommits from './storedCommits';
import type { Cases } from './support';

export const SUBJECTS = [
  calls,
  commits,
  leftLoops,
  loops,
  losses,
  lowerOffsets,
  owners,
  processes,
  repeats,
  settling,
  starts,
  stays,
  storedCommits,
];

/** The type demands cases for every rule, except for those that apply only to scenes or windows. */
export const WRONG: Record<
  Exclude<Rule, 'refreshes wait for work' | 'delays spare the neighbours' | `windows ${string}`>,
  Cases
> = {
  ...calls.WRONG,
  ...commits.WRONG,
  ...leftLoops.WRONG,
  ...loops.WRONG,
  ...losses.WRONG,
  ...lowerOffsets.WRONG,
  ...owners.WRONG,
  ...processes.WRONG,
  ...repeats.WRONG,
  ...settling.WRONG,
  ...starts.WRONG,
  ...stays.WRONG,
  ...storedCommits.WRONG,
};
