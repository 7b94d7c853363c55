/** Exceptions to "what stays goes on" that let a message wait for an idle stream, and to "partitions take turns". */
import { type Fault } from '../../plan/Schedule';
import { exception, tolerance } from '../Exception';
import { topicOf, type EntryOf, type History, type Period } from '../History';
import type { Ownership } from '../PartitionHistory';
import { timesWithoutDelivery } from '../timesWithoutDelivery';

/** The largest `fetch.wait.max.ms` of a member. */
const LONGEST_FETCH_MS = 2_000;

/**
 * Allows the first message of an ownership, or after a seek, to wait for any time. The member must first call its
 * listener, and look up the partition's leader and position.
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

/** How long a renewal may hold a message: a second for its read, and one for its write. */
const LONGEST_HOLD_MS = 2_000;

/**
 * With manual commits to Kafka, allows a message to wait while its member has commits in flight, for up to 2 s. It
 * waits for the renewal of its offset, which may wait for another commit, including the ZooKeeper half of a dual one.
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
 * After a stream was busy, allows its messages to wait for as long as it was busy in the last 2 s. While its queue is
 * full, fetches leave out its partitions and wait longer and longer for others, and the last of them is still in
 * flight.
 * See docs/reference/configuration.md#fetchwaitmaxms.
 */
export const fetchOmitsBusyStreamMs = tolerance((_history, busy: readonly Period[]) => {
  const sinceMs = (busy.at(-1)?.toMs ?? 0) - LONGEST_FETCH_MS;
  return busy.reduce((sum, { fromMs, toMs }) => sum + Math.max(0, toMs - Math.max(fromMs, sinceMs)), 0);
});

/**
 * Allows a message to wait until the application has got its stream, and then for as long again, up to 2 s. A partition
 * can start before `createMessageStreams` resolves. Its queue then fills up, and the fetch in flight leaves it out.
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
 * Allows a message to wait if its partition was paused, delayed by `notBefore` or without a loop during the wait, or up
 * to 2 s before it. A fetch that has left out the partition may be in flight for that long.
 * See docs/reference/offsets.md#pause-and-resume, docs/reference/streams.md#delays and
 * docs/reference/configuration.md#fetchwaitmaxms.
 */
export const applicationWantsNoMessages = exception((history, owner: Ownership, wait: Period) =>
  timesWithoutDelivery(history, owner).some(
    (one) => one.fromMs <= wait.toMs && one.toMs + LONGEST_FETCH_MS >= wait.fromMs,
  ),
);

/** The faults that cause rebalances or occupy a stream, but keep no message from the member. */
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
 * Allows a message to wait while a connection attempt of its member is timing out because all addresses of a server
 * were bad. The member does not try a silent address again before that, even if it has recovered.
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
 * The connections that have timed out at a silent address, while the member found the other addresses bad, too. One
 * address always works, so this takes a change of that address during the attempt.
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
 * With room for only one fetch per partition, allows a partition to deliver a quarter as much as another, instead of
 * half. It cannot fetch ahead, and each of its fetches waits for that of an idle stream on the same broker.
 * See docs/reference/streams.md#fairness-between-partitions.
 */
export const littleMemoryAllowsUnevenTurns = exception(
  (history, member: string, share: number) =>
    history.traitsOf(member)?.hasLittleMemory === true && share >= 1 / 4,
);
