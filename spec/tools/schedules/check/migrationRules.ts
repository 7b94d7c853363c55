/**
 * Checks that a migration between ZooKeeper and the coordinator ends in the phase that the `migrate` commands asked
 * for. All other rules also apply to a migrating group.
 */
import type { MigrationPhase } from '../../../../lib';
import type { CommandPlan } from '../plan/Schedule';
import {
  failedFinishMayHaveWorked,
  memberWithoutZookeeperCancelsReturn,
  newCoordinatorCancelsSwitch,
} from './exceptions';
import type { EntryOf, History } from './History';
import type { Violation } from './Violation';

const rule = 'follows the commands';

const GOALS: Readonly<Record<CommandPlan['kind'], MigrationPhase>> = {
  switch: 'coordinator',
  back: 'zookeeper',
  finish: 'finished',
};

/**
 * Reports each migration that the group cancelled. The group has no reason to cancel, because all members in a schedule
 * are able to migrate, and every fault is temporary.
 */
export function* nothingIsCalledOff(history: History): Iterable<Violation> {
  for (const write of history.all('state written')) {
    const { member, calledOff, atMs } = write;
    if (calledOff !== null && !mayCancel(history, write))
      yield { rule, atMs, text: `${member} called off, because ${calledOff}` };
  }
}

export function* endsAtTheLastGoal(history: History): Iterable<Violation> {
  const survey = history.all('survey').at(-1);
  if (survey?.migration === undefined) return;
  const { goal } = survey.migration;
  const expected = possibleGoals(history);
  const last = history.all('state written').at(-1);
  if (!expected.includes(goal) && (last === undefined || !mayCancel(history, last)))
    yield { rule, atMs: survey.atMs, text: `the goal is ${goal} instead of ${expected.join(' or ')}` };
}

function mayCancel(history: History, write: EntryOf<'state written'>): boolean {
  if (write.calledOff === null) return false;
  return (
    newCoordinatorCancelsSwitch(history, write.calledOff) ||
    memberWithoutZookeeperCancelsReturn(history, write)
  );
}

/** Lists the signs that the migration had not yet reached its goal when `survey`, a snapshot of the group, was taken. */
export function migrationFlaws(history: History, survey: EntryOf<'survey'>): string[] {
  if (survey.migration === undefined) return [];
  const { phase, goal, onOtherSide } = survey.migration;
  if (phase !== goal) return [`the group is in the phase ${phase}, on its way to ${goal}`];
  return [
    ...onOtherSide.map((member) => `${member} is still a member on the other side`),
    ...survey.live.flatMap((member) => {
      const own = history.phaseOf(member, survey.atMs);
      return own === phase ? [] : `${member} is in the phase ${own ?? 'unknown'}, and its group in ${phase}`;
    }),
  ];
}

/**
 * Returns the phases in which the migration may end: the goal of the last successful command, and the goals of all
 * commands that overlap or follow that command. Failed commands count too, because they may still have taken effect.
 */
function possibleGoals(history: History): MigrationPhase[] {
  const commands = history.all('fault').flatMap(({ id, fault, atMs: fromMs }) => {
    if (!('isKilled' in fault)) return [];
    const toMs = history.all('fault over').find((over) => over.id === id)?.atMs ?? Infinity;
    const isDone = history.all('command done').some(({ member }) => member === fault.member);
    return { goal: GOALS[fault.kind], fromMs, toMs, isDone };
  });
  const done = commands.filter(({ isDone }) => isDone);
  if (done.some(({ goal }) => goal === 'finished')) return ['finished'];
  const goals = [{ goal: GOALS.back, toMs: -Infinity }, ...commands]
    .filter(
      ({ goal, toMs }) =>
        done.every(({ fromMs }) => fromMs < toMs) || failedFinishMayHaveWorked(history, goal),
    )
    .map(({ goal }) => goal);
  return [...new Set(goals)];
}
