/**
 * Cases in which the checker allows a message to wait in the log although its stream is idle (rule "what stays goes
 * on"), or relaxes the rule "partitions take turns".
 */
import { type Fault } from '../../plan/Schedule';
import { exception, tolerance } from '../Exception';
import { topicOf, type EntryOf, type History, type Period } from '../History';
import type { Ownership } from '../PartitionHistory';
import { timesWithoutDelivery } from '../timesWithoutDelivery';

/** The largest `fetch.wait.max.ms` of a member. */
const LONGEST_FETCH_MS = 2_000;

/**
 * Sets no time limit for the first message after a member gets a partition or seeks. The member must first call its
 * rebalance listener, and look up the partition's leader and the start position.
 * See docs/reference/brokers.md#finding-leaders.
 */
export const firstMessageWaitsForLeader = exception(
  (_history, previousDeliveryMs: number | undefined) => previousDeliveryMs === undefined,
);

/**
 * Allows a message to wait for `maxWaitMs` more if its loop has `minMessages`, because the batch is filling up.
 * See docs/reference/streams.md#let-batches-fill-up.
 */
export const batchFillsUpMs = tolerance((history, member: string) => history.traitsOf(member)?.fillMs ?? 0);

/**
 * How long the renewal of a stored offset may delay a message: one second to read the offset, and one to commit it
 * again.
 */
const LONGEST_HOLD_MS = 2_000;

/**
 * With manual commits to Kafka, allows a message to wait for up to 2 s while the member has commits in flight. A
 * message is held back while the member renews the partition's stored offset. That renewal may in turn wait for another
 * commit, including the write to ZooKeeper of a dual commit.
 * See docs/reference/offsets.md#committing-through-another-client.
 */
export const renewalHoldsMessageMs = tolerance((history, member: string, { fromMs, toMs }: Period) => {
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
 * After a stream was busy, allows its messages to wait for as long as the stream was busy in the last 2 s. While a
 * stream's queue is full, fetches omit its partitions, and each fetch waits longer at the broker for messages of other
 * partitions. The last such fetch may still be in flight when the stream becomes idle.
 * See docs/reference/configuration.md#fetchwaitmaxms.
 */
export const fetchOmitsBusyStreamMs = tolerance((_history, busy: readonly Period[]) => {
  const sinceMs = (busy.at(-1)?.toMs ?? 0) - LONGEST_FETCH_MS;
  return busy.reduce((sum, { fromMs, toMs }) => sum + Math.max(0, toMs - Math.max(fromMs, sinceMs)), 0);
});

/**
 * Allows a message to wait until the application has received the stream, and then for the same time again, but at most
 * 2 s more. A member can start to fetch a partition before `createMessageStreams` resolves. The stream's queue then
 * fills up, so the fetch in flight omits the partition.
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
 * Allows a message to wait if its partition was paused, was delayed by `notBefore`, or had no loop reading it. That may
 * have been during the wait or up to 2 s earlier, because a fetch that omits the partition can be in flight for 2 s.
 * See docs/reference/offsets.md#pause-and-resume, docs/reference/streams.md#delays and
 * docs/reference/configuration.md#fetchwaitmaxms.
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
 * See docs/reference/brokers.md#timeouts and docs/reference/brokers.md#finding-leaders.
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
 * See docs/reference/brokers.md#names-and-addresses.
 */
export const fetchWaitsForSilentAddress = exception((history, member: string, { fromMs, toMs }: Period) =>
  attemptsWithoutWorkingAddress(history).some(
    (one) => one.member === member && one.sinceMs <= toMs && one.atMs >= fromMs,
  ),
);

/** The default of `socket.timeout.ms`. */
const CONNECT_TIMEOUT_MS = 30_000;
const ADDRESSES_PER_NAME = 3;
/** A member tries all addresses of a name within this time. */
const ALL_TRIED_MS = 1_000;

/**
 * Returns the connection attempts that timed out at an address that gave no answer, while the member found the server's
 * other addresses bad, too. One of a server's addresses always works, so this happens only if the schedule changes the
 * working address during the attempt.
 */
export function attemptsWithoutWorkingAddress(history: History): EntryOf<'silent connection closed'>[] {
  return history.all('silent connection closed').filter(({ member, port, sinceMs, atMs }) => {
    if (Math.round(atMs - sinceMs) < CONNECT_TIMEOUT_MS) return false;
    const tried = history
      .of(member, 'bad address')
      .filter((one) => one.port === port && one.atMs >= sinceMs - ALL_TRIED_MS && one.atMs <= atMs);
    return new Set(tried.map(({ address }) => address)).size === ADDRESSES_PER_NAME;
  });
}

/**
 * If a member has memory for only one fetch per partition, allows a partition to deliver only a quarter as much as
 * another partition, instead of the usual half. The member cannot prefetch, and each fetch for the partition has to
 * wait for an idle stream's fetch from the same broker. That wait is the same however fast the stream is. So with
 * unordered `forEachBatch`, the fastest loop, an eighth is enough, which is one fetch.
 * See docs/reference/streams.md#fairness-between-partitions.
 */
export const littleMemoryAllowsUnevenTurns = exception((history, member: string, share: number) => {
  const { hasLittleMemory = false, loop, order } = history.traitsOf(member) ?? {};
  return hasLittleMemory && share >= (loop === 'forEachBatch' && order === 'none' ? 1 / 8 : 1 / 4);
});
