import { mustCommit } from './commitRules';
import { isLate, wasEvicted } from './exceptions';
import type { History } from './History';
import { endAt, mayBeStale } from './logEnds';
import {
  positionOf,
  reachOf,
  seekOf,
  type PartitionHistory,
  type Seek,
  type Tenure,
} from './partitionHistories';
import type { Violation } from './Violation';

/** A seek that resolves leads to its goal, and its owner reads on from there. So does the next one after an orderly release. */
export function* seeksTakeEffect(history: History, partition: PartitionHistory): Iterable<Violation> {
  for (const seek of partition.seeks) {
    const { member, tenure, position, atMs } = seek;
    const flaw =
      tenure === undefined
        ? 'it did not own the partition'
        : (missedGoal(history, partition, seek) ??
          wrongDelivery(history, partition, seek, tenure) ??
          lostInHandover(history, partition, seek, tenure));
    if (flaw === null) continue;
    const text = `a seek of ${member} to ${partition.name} at offset ${position} has resolved, but ${flaw}`;
    yield { rule: 'seeks take effect', atMs, text };
  }
}

function missedGoal(history: History, { name }: PartitionHistory, seek: Seek): string | null {
  const { member, goal, position, calledMs, atMs } = seek;
  if (goal !== 'latest' && 'offset' in goal) return null;
  const [fromMs, toMs] =
    goal === 'latest' ? [calledMs, atMs] : [calledMs - goal.agoMs, calledMs - goal.agoMs];
  const { least, most } = endAt(history, name, { fromMs, toMs });
  const isRight =
    position <= most && (position >= least || mayBeStale(history, member, { fromMs: calledMs, toMs: atMs }));
  return isRight ? null : `its goal was at offset ${least}`;
}

function wrongDelivery(
  history: History,
  partition: PartitionHistory,
  seek: Seek,
  owner: Tenure,
): string | null {
  const offsets = partition.deliveries.filter((one) => one.seek === seek).map(({ offset }) => offset);
  const mayOvertake = (history.traitsOf(seek.member)?.order ?? 'partition') !== 'partition';
  const wrong = offsets.find((offset, index) =>
    mayOvertake ? offset < seek.position : offset !== seek.position + index,
  );
  if (wrong !== undefined) return `offset ${wrong} followed`;
  const survey = history.all('survey').at(-1);
  if (survey === undefined || owner.toMs < survey.atMs || seekOf(partition, owner, Infinity) !== seek)
    return null;
  const probe = survey.partitions.find((one) => one.partition === partition.name)?.probe ?? -1;
  const next = positionOf(partition, owner, Infinity);
  return next <= probe ? `offset ${next} did not follow` : null;
}

function lostInHandover(
  history: History,
  partition: PartitionHistory,
  seek: Seek,
  owner: Tenure,
): string | null {
  const { tenures, commits } = partition;
  if (owner.end !== 'released' || seekOf(partition, owner, Infinity) !== seek || !mustCommit(history, owner))
    return null;
  // A member that has lost its session may report a claim in between. A stalled owner reports its release late.
  const hasRead = (one: Tenure): boolean => partition.deliveries.some(({ tenure }) => tenure === one);
  const next = tenures
    .slice(tenures.indexOf(owner) + 1)
    .find((one) => one.fromMs >= owner.toMs || hasRead(one));
  if (next !== undefined && (next.position < 0 || wasEvicted(history, next, next.fromMs))) return null;
  const stored = commits.filter(({ outcome }) => outcome !== 'refused');
  // A seek that has waited for the rebalance may have moved the next owner already. Then only the store can tell.
  const hasMoved = partition.seeks.some(
    (one) =>
      next !== undefined &&
      one.tenure === next &&
      one.calledMs < next.fromMs &&
      one.position === next.position,
  );
  const lastStored = stored.findLast(({ atMs }) => atMs <= (next?.fromMs ?? Infinity));
  const start = (hasMoved ? undefined : next?.position) ?? lastStored?.offset ?? -1;
  if (stored.some((one) => one.offset === start && one.atMs > seek.atMs && isLate(history, partition, one)))
    return null;
  const least = positionOf(partition, owner, Math.min(owner.stopMs, owner.toMs), seek);
  if (start >= least && start <= reachOf(partition, seek, Infinity)) return null;
  return `${next?.member ?? 'the next run'} starts at offset ${start} instead of ${least}`;
}
