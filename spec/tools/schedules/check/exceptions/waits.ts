/**
 * Cases in which the checker allows a message to wait in the log although its stream is idle (rule "what stays goes
 * on"), or relaxes the rule "partitions take turns".
 */
import { ADDRESS_CHANGE_MS, type Fault } from '../../plan/Schedule';
import { exception, tolerance } from '../Exception';
import { topicOf, type EntryOf, type History, type Period } from '../History';
import type { Ownership } from '../PartitionHistory';
import { timesWithoutDelivery } from '../timesWithoutDelivery';
import { isDiscarded, joinedMs, windowsOf } from '../Window';

/** How long a fetch can wait at the broker. This is the largest `fetch.wait.max.ms` that any member uses. */
const LONGEST_FETCH_MS = 2_000;

/**
 * After a member gets a partition or seeks, allows the first message to wait for any length of time. The member must
 * first call its rebalance listener, and look up the partition's leader and the start position.
 */
export const firstMessageWaitsForLeader = exception(
  (_history, previousDeliveryMs: number | undefined) => previousDeliveryMs === undefined,
);

/** Allows a message to wait for `maxWaitMs` more if its loop has `minMessages`, because the batch is filling up. */
export const batchFillsUpMs = tolerance((history, member: string) => history.traitsOf(member)?.fillMs ?? 0);

/**
 * The longest time for which a member may hold back a message while it refreshes the partition's stored offset. Reading
 * the offset may take one second, and committing it again may take another.
 */
const LONGEST_HOLD_MS = 2_000;

/**
 * With manual commits to Kafka, allows a message to wait for up to 2 s while the member has commits in flight. A
 * message is held back while the member refreshes the partition's stored offset. That refresh may in turn wait for
 * another commit, including the write to ZooKeeper of a dual commit.
 */
export const refreshHoldsMessageMs = tolerance((history, member: string, { fromMs, toMs }: Period) => {
  if (history.rules.commits === 'automatic') return 0;
  if (history.rules.store === 'zookeeper' && history.rules.membership !== 'migrating') return 0;
  let [heldMs, countedUntilMs] = [0, fromMs];
  for (const { sentMs, atMs } of history.of(member, 'commit').toSorted((a, b) => a.sentMs - b.sentMs)) {
    const [startMs, endMs] = [Math.max(sentMs, countedUntilMs), Math.min(atMs, toMs)];
    if (startMs < endMs) [heldMs, countedUntilMs] = [heldMs + endMs - startMs, endMs];
  }
  return Math.min(LONGEST_HOLD_MS, heldMs);
});

/**
 * Allows a message to wait longer if its stream was recently busy. While a stream's queue is full, fetches omit the
 * stream's partitions, and wait longer and longer at the broker. Such a fetch may still be in flight when the stream
 * becomes idle, and delays the stream's next message. The extra time equals the time that the stream spent busy during
 * the 2 s before it became idle.
 * See docs/reference/configuration.md#fetchwaitmaxms.
 */
export const fetchOmitsBusyStreamMs = tolerance((_history, busy: readonly Period[]) => {
  const sinceMs = (busy.at(-1)?.toMs ?? 0) - LONGEST_FETCH_MS;
  return busy.reduce((sum, { fromMs, toMs }) => sum + Math.max(0, toMs - Math.max(fromMs, sinceMs)), 0);
});

/**
 * Allows a message to wait if the member got its partition before `createMessageStreams` resolved. Nothing reads the
 * stream until that call resolves, so the stream's queue fills up, and fetches omit the partition. Such a fetch may
 * still be in flight afterwards. So the message may wait until the call resolves, plus the time for which the member
 * had owned the partition by then, capped at 2 s.
 * See docs/reference/configuration.md#fetchwaitmaxms.
 */
export const fetchOmitsUnreadStreamMs = tolerance(
  (history, { member, partition, fromMs, toMs }: Ownership, dueMs: number) => {
    const reading = history
      .of(member, 'reading')
      .find(
        ({ topic, atMs }) => (topic === null || topic === topicOf(partition)) && atMs > fromMs && atMs < toMs,
      );
    if (reading === undefined) return 0;
    return Math.max(0, reading.atMs + Math.min(reading.atMs - fromMs, LONGEST_FETCH_MS) - dueMs);
  },
);

/**
 * Allows a partition's messages to wait until 2 s after a window that had some of them has failed or was interrupted. The
 * member must fetch them again, and a fetch that it had sent before can be in flight for that long.
 * See docs/reference/configuration.md#fetchwaitmaxms.
 */
export const windowIsFetchedAgainMs = tolerance((history, { member, partition }: Ownership, wait: Period) => {
  const failed = windowsOf(history).findLast(
    (one) =>
      one.member === member &&
      one.closedMs <= wait.toMs &&
      isDiscarded(one) &&
      joinedMs(one, partition) < Infinity,
  );
  return failed === undefined ? 0 : Math.max(0, failed.closedMs + LONGEST_FETCH_MS - wait.fromMs);
});

/**
 * Allows a message to wait if its partition was paused, was delayed by `notBefore`, or had no loop reading it. That may
 * have been during the wait or up to 2 s earlier, because a fetch that omits the partition can be in flight for 2 s.
 * See docs/reference/configuration.md#fetchwaitmaxms.
 */
export const applicationWantsNoMessages = exception((history, owner: Ownership, wait: Period) =>
  timesWithoutDelivery(history, owner).some(
    (one) => one.fromMs <= wait.toMs && one.toMs + LONGEST_FETCH_MS >= wait.fromMs,
  ),
);

/**
 * The faults that cause rebalances or keep a stream busy, but do not disturb fetches, and so do not excuse a late
 * message.
 */
const HARMLESS_TO_FETCHES: readonly Fault['kind'][] = [
  'join',
  'leave',
  'slow work',
  'add partitions',
  'add topic',
  'add streams',
  'remove streams',
  'delete owner node',
];

/**
 * Allows a message to wait during a fault of its member or a server, and for one session timeout after it. Fetches then
 * fail or time out, and leaders must be looked up again.
 */
export const fetchWaitsAfterFault = exception((history, member: string, { fromMs, toMs }: Period) =>
  history
    .faultsOf(member, { fromMs: fromMs - history.rules.sessionMs, toMs })
    .some(({ kind }) => !HARMLESS_TO_FETCHES.includes(kind)),
);

/**
 * Allows a message to wait while the member is stuck in a connection attempt because all addresses of a server were
 * bad. Until the attempt times out, the member does not retry an address that gave no answer, even if that address
 * works again.
 */
export const fetchWaitsForSilentAddress = exception((history, member: string, { fromMs, toMs }: Period) =>
  attemptsWithoutWorkingAddress(history).some(
    (one) => one.member === member && one.sinceMs <= toMs && one.atMs >= fromMs,
  ),
);

const ADDRESSES_PER_NAME = 3;
/** A member tries all addresses of a name within this time. */
const ALL_TRIED_MS = 1_000;

/**
 * Returns the connection attempts that waited at an address that gave no answer, while the member found the server's
 * other addresses bad, too. One of a server's addresses always works, so this happens only if the silent address becomes
 * the working one during the attempt. The attempt then lasts until the next change lets another address work, or else
 * until `socket.timeout.ms`, which is later.
 */
export function attemptsWithoutWorkingAddress(history: History): EntryOf<'silent connection closed'>[] {
  return history.all('silent connection closed').filter(({ member, port, sinceMs, atMs }) => {
    if (Math.round(atMs - sinceMs) < ADDRESS_CHANGE_MS) return false;
    const tried = history
      .of(member, 'bad address')
      .filter((one) => one.port === port && one.atMs >= sinceMs - ALL_TRIED_MS && one.atMs <= atMs);
    return new Set(tried.map(({ address }) => address)).size === ADDRESSES_PER_NAME;
  });
}

/**
 * Normally, a partition must deliver at least half as many messages as another with the same backlog. If the member has
 * memory for only one fetch per partition, a quarter is enough. Such a member cannot prefetch, so each of the
 * partition's fetches first waits for an idle stream's fetch from the same broker. The faster the loop, the more
 * messages other partitions deliver during that wait. So for the fastest loop, `forEachBatch` with `order: 'none'`, an
 * eighth is enough, which is one fetch's worth of messages.
 */
export const littleMemoryAllowsUnevenTurns = exception((history, member: string, share: number) => {
  const { hasLittleMemory = false, loop, order } = history.traitsOf(member) ?? {};
  return hasLittleMemory && share >= (loop === 'forEachBatch' && order === 'none' ? 1 / 8 : 1 / 4);
});
