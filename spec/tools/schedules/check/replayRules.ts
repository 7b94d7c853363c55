/** Where a partition may start earlier than `auto.offset.reset` says. See "No stored offset" in docs/reference/delivery.md. */
import { RESET_DURATION_MS } from '../plan/Schedule';
import type { EntryOf, History } from './History';
import { endAt, mayBeStale } from './logEnds';
import type { PartitionHistory } from './partitionHistories';
import type { Violation } from './Violation';

const CLOCK_MARGIN_MS = 5 * 60_000;

export function* nothingIsReplayed(
  history: History,
  { name, tenures }: PartitionHistory,
): Iterable<Violation> {
  const { reset } = history.rules;
  if (reset !== 'largest' && reset !== 'by_duration') return;
  for (const start of history.all('reset').filter(({ partition }) => partition === name)) {
    const { member, from, to, atMs } = start;
    // The member may take the end that the log had when it claimed the partition.
    const ownedMs = tenures.findLast((one) => one.member === member && one.fromMs <= atMs)?.fromMs ?? atMs;
    const claimMs = history.attemptBefore(member, ownedMs);
    const goalMs = claimMs - (reset === 'by_duration' ? RESET_DURATION_MS : 0);
    const { least } = endAt(history, name, { fromMs: goalMs, toMs: goalMs });
    if (to >= least || mayBeStale(history, member, { fromMs: claimMs, toMs: atMs })) continue;
    if (wasRewritten(history, start) || (from === null && mayBeNew(history, start))) continue;
    const text = `${member} started the old partition ${name} at offset ${to}, although ${reset} leads to offset ${least} or later`;
    yield { rule: 'nothing is replayed', atMs, text };
  }
}

/** A recreated topic starts at its first message, and a truncated log has an earlier end. */
function wasRewritten(history: History, { partition, atMs }: EntryOf<'reset'>): boolean {
  return history.all('rewritten').some((one) => one.partition === partition && one.atMs <= atMs);
}

function mayBeNew(history: History, start: EntryOf<'reset'>): boolean {
  const { partition, atMs } = start;
  const [topic = ''] = partition.split('/');
  const existsMs = history.all('produced').find((one) => one.partition === partition)?.atMs ?? Infinity;
  const wantedMs = wantedSinceMs(history, topic);
  if (existsMs > wantedMs) return true;
  // An old topic looks new if the brokers deny its existence. Members pass that on.
  if (history.all('fault').some((one) => one.fault.kind === 'empty metadata' && one.atMs <= atMs))
    return true;
  return isInDoubt(history, topic, wantedMs - existsMs, atMs);
}

/** When the group began to read the topic, or to wait for it. */
function wantedSinceMs(history: History, topic: string): number {
  const first = history
    .all('started', 'fault')
    .find((one) =>
      one.type === 'started'
        ? one.topics.includes(topic)
        : one.fault.kind === 'add streams' && one.fault.topic === topic,
    );
  return first?.atMs ?? Infinity;
}

/**
 * Once a topic has offsets, only a ZooKeeper group is sure to know the age of a partition: by its node, or with KRaft by its
 * first message. Other groups depend on which messages they have committed.
 *
 * @param ageMs - that of the first message, when the group began to read
 */
function isInDoubt(history: History, topic: string, ageMs: number, atMs: number): boolean {
  const { membership, kafka } = history.rules;
  if (membership === 'zookeeper' && (kafka !== '4' || ageMs > CLOCK_MARGIN_MS)) return false;
  // An offset in ZooKeeper counts as the group's first one, wherever the group stores its offsets now.
  if (history.rules.hasStaleOffsets === true && history.rules.store === 'kafka' && kafka === '4') return true;
  return history
    .all('commit')
    .some((one) => one.partition.startsWith(`${topic}/`) && one.outcome !== 'refused' && one.sentMs < atMs);
}
