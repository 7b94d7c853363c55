/** The rules for a `for await` loop that is left in the middle of a message. */
import { leftAgainAfterListedCommit } from './exceptions';
import type { History } from './History';
import { commitsCovering, loopItemsOf, type LoopItem } from './LoopItem';
import type { Violation } from './Violation';

const rule = 'left messages come again';

/** Checks that a member continues a partition at the message at which it has left its loop, unless that is committed. */
export function* leftMessagesComeAgain(history: History): Iterable<Violation> {
  for (const item of loopItemsOf(history)) {
    const { member, partition, from, end, next } = item;
    if (end?.type !== 'left at' || next === null || hadOtherOwner(history, item, next)) continue;
    if (next.from <= from || commitsCovering(item, next.from - 1).length > 0) continue;
    if (leftAgainAfterListedCommit(history, item, next)) continue;
    const text = `${member} left its loop at offset ${from} of ${partition}, but continued at ${next.from}`;
    yield { rule, atMs: next.deliveredMs, text };
  }
}

/** Checks that a loop fails with LOOP_LEFT_TWICE after the second time that one was left at a message, and only then. */
export function* leavingTwiceIsReported(history: History): Iterable<Violation> {
  const left = loopItemsOf(history).filter(({ end }) => end?.type === 'left at');
  const errors = history.all('left twice');
  for (const error of errors) {
    const { member, partition, atMs } = error;
    const isOwn = (one: Pick<LoopItem, 'member' | 'partition'>): boolean =>
      one.member === member && one.partition === partition;
    const [first, second] = left.filter((one) => isOwn(one) && one.deliveredMs <= atMs).slice(-2);
    const sinceMs = errors.slice(0, errors.indexOf(error)).findLast(isOwn)?.atMs ?? -Infinity;
    if (
      second !== undefined &&
      first?.next === second &&
      overlap(first, second) &&
      sinceMs <= second.deliveredMs
    )
      continue;
    yield {
      rule,
      atMs,
      text: `a loop of ${member} failed with LOOP_LEFT_TWICE for ${partition} without cause`,
    };
  }
  for (const first of left) {
    const { member, partition, from, next: second } = first;
    const third = second?.next;
    if (second?.end?.type !== 'left at' || !third || second.from !== from || third.from !== from) continue;
    // A member need not count across a release.
    if (first.isGivenUp || second.isGivenUp) continue;
    // The error comes only once for a message, so it may have come before.
    const sinceMs =
      history
        .of(member, 'processed')
        .findLast((one) => one.partition === partition && one.atMs < first.deliveredMs)?.atMs ?? -Infinity;
    const isReported = errors.some(
      (one) =>
        one.member === member &&
        one.partition === partition &&
        one.atMs >= sinceMs &&
        one.atMs <= third.deliveredMs,
    );
    const text = `${member} left its loop twice at offset ${from} of ${partition}, but got no LOOP_LEFT_TWICE`;
    if (!isReported) yield { rule, atMs: third.deliveredMs, text };
  }
}

function hadOtherOwner(
  history: History,
  { member, partition, deliveredMs }: LoopItem,
  next: LoopItem,
): boolean {
  return history
    .all('assigned', 'commit')
    .filter((one) => one.member !== member && one.atMs >= deliveredMs && one.atMs <= next.deliveredMs)
    .some((one) => (one.type === 'commit' ? [one] : one.partitions).some((at) => at.partition === partition));
}

function overlap(first: LoopItem, second: LoopItem): boolean {
  return first.from < second.to && second.from < first.to;
}
