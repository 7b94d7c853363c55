/** Checks that no partition starts at an earlier offset than `auto.offset.reset` prescribes. */
import { RESET_DURATION_MS } from '../plan/Schedule';
import {
  ageIsInDoubt,
  brokersDidNotListTopic,
  isolatedBrokerReportsOldEnd,
  emptyPartitionLooksNew,
  endIsLookedUpDuringClaim,
  rewrittenLogStartsEarlier,
  staleOffsetsPutAgeInDoubt,
} from './exceptions';
import { topicOf, type EntryOf, type History } from './History';
import { endAt } from './logEnds';
import { lastOwnership, type PartitionHistory } from './PartitionHistory';
import type { Violation } from './Violation';

export function* nothingIsReplayed(
  history: History,
  { name, ownerships }: PartitionHistory,
): Iterable<Violation> {
  const { reset } = history.rules;
  if (reset !== 'largest' && reset !== 'by_duration') return;
  const durationMs = reset === 'by_duration' ? RESET_DURATION_MS : 0;
  const goalAt = (atMs: number): number => {
    const goalMs = atMs - durationMs;
    return endAt(history, name, { fromMs: goalMs, toMs: goalMs }).least;
  };
  for (const start of history.all('reset').filter((one) => one.partition === name)) {
    const { member, from, to, atMs } = start;
    const claimMs = history.attemptBefore(member, lastOwnership(ownerships, member, atMs)?.fromMs ?? atMs);
    const least = goalAt(claimMs);
    if (
      to >= goalAt(atMs) ||
      endIsLookedUpDuringClaim(history, start, least) ||
      (from === null && mayBeNew(history, start)) ||
      isolatedBrokerReportsOldEnd(history, member, { fromMs: claimMs, toMs: atMs }) ||
      rewrittenLogStartsEarlier(history, start, claimMs - durationMs)
    )
      continue;
    const text = `${member} started the old partition ${name} at offset ${to}, although ${reset} leads to offset ${least} or later`;
    yield { rule: 'nothing is replayed', atMs, text };
  }
}

/**
 * Whether the member may treat the partition as new, and so read it from the beginning. A partition is new if it was
 * added after the group began to read its topic. Also returns true in the cases where the member cannot tell whether
 * the partition is new.
 */
function mayBeNew(history: History, start: EntryOf<'reset'>): boolean {
  const { partition } = start;
  const firstMessageMs = history.all('produced').find((one) => one.partition === partition)?.atMs ?? Infinity;
  const subscribedMs = firstSubscribedMs(history, topicOf(partition));
  if (Math.min(history.createdMs(partition), firstMessageMs) > subscribedMs) return true;
  const ageMs = subscribedMs - firstMessageMs;
  return (
    emptyPartitionLooksNew(history, ageMs) ||
    ageIsInDoubt(history, start, ageMs) ||
    brokersDidNotListTopic(history, start) ||
    staleOffsetsPutAgeInDoubt(history, ageMs)
  );
}

/** When the first member subscribed to the topic, whether or not the topic existed yet. */
function firstSubscribedMs(history: History, topic: string): number {
  const first = history
    .all('started', 'fault')
    .find((one) =>
      one.type === 'started'
        ? one.topics.includes(topic)
        : one.fault.kind === 'add streams' && one.fault.topic === topic,
    );
  return first?.atMs ?? Infinity;
}
