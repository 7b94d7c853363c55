/**
 * Cases in which the checker allows a stored offset to expire (rule "offsets last"), or allows messages to be skipped
 * or repeated after such an expiry. To prevent expiry, an owner normally refreshes the offset by committing it again
 * unchanged.
 */
import { exception } from '../Exception';
import { topicOf, type EntryOf, type History, type Period } from '../History';
import type { Commit, Ownership, PartitionHistory } from '../PartitionHistory';
import { REPEAT_RULES, type Violation } from '../Violation';

/**
 * Allows an offset in Kafka to expire if the partition's owner is in a ZooKeeper group with
 * `offsets.storage=zookeeper`. Such a group does not commit to Kafka, so the offset is an unused leftover.
 * See docs/reference/migrating.md#change-where-offsets-are-stored.
 */
export const expiredOffsetIsNotInUse = exception(
  ({ rules }, { side }: Ownership) => side === 'zookeeper' && rules.store === 'zookeeper',
);

/**
 * During a migration, allows an offset in Kafka to expire while the partition's owner still consumes as part of the
 * ZooKeeper group. In those migration phases, the current offsets are in ZooKeeper, whatever `offsets.storage` says.
 */
export const migrationKeepsOffsetsInZookeeper = exception(
  (history, { member, side }: Ownership, { fromMs, toMs }: Period) =>
    side === 'zookeeper' &&
    [fromMs, toMs].some((atMs) => (history.phaseOf(member, atMs) ?? 'zookeeper') !== 'zookeeper'),
);

/**
 * Allows an offset to expire if the partition's owner had a fault when the refresh was due, or up to one session
 * timeout earlier. A refresh is a commit, and commits can fail during a fault.
 * See docs/reference/errors.md#offsets.
 */
export const refreshFailsDuringFault = exception((history, { member }: Ownership, { fromMs, toMs }: Period) =>
  history.wasCutOff(member, { fromMs: fromMs - history.rules.sessionMs, toMs }, 'kafka'),
);

/**
 * With manual commits, allows a member to postpone the refresh of an offset for 15 minutes while the partition delivers
 * messages. The application may be committing those messages through another client.
 */
export const refreshWaitsWhileMessagesArrive = exception(
  (history, owner: Ownership, period: Period) =>
    mayPostponeRefresh(history, owner, period) &&
    (lastDelivery(history, owner, period)?.atMs ?? -Infinity) >= period.fromMs,
);

/**
 * With manual commits on Kafka 1.1, allows a member to postpone the refresh of an offset for 15 minutes if it has
 * delivered messages that are not committed yet. The application may be committing them in an open transaction, and
 * Kafka 1.1 does not report such pending commits.
 */
export const refreshWaitsAfterUncommittedMessages = exception(
  (history, owner: Ownership, period: Period, storedOffset: number) =>
    history.rules.kafka === '1.1' &&
    mayPostponeRefresh(history, owner, period) &&
    (lastDelivery(history, owner, period)?.offset ?? -1) >= storedOffset,
);

/**
 * With manual commits and `group.membership=none`, allows a member to postpone the refresh of an offset for 15 minutes,
 * as long as the member has not committed anything. Such a member might just be inspecting another group's messages.
 */
export const refreshWaitsWithoutGroup = exception(
  (history, owner: Ownership, period: Period) =>
    history.rules.membership === 'none' &&
    mayPostponeRefresh(history, owner, period) &&
    !history.of(owner.member, 'commit').some(({ atMs }) => atMs < period.fromMs),
);

/** How long a member may postpone a refresh. */
const LONGEST_POSTPONEMENT_MS = 15 * 60_000;

/**
 * Whether the owner may still postpone a refresh in this period. That requires manual commits, and the period must
 * begin within 15 minutes of the partition's last commit or of the start of the ownership, whichever is later.
 */
function mayPostponeRefresh(history: History, owner: Ownership, { fromMs, toMs }: Period): boolean {
  if (history.rules.commits === 'automatic') return false;
  const storedMs =
    history.all('commit').findLast((one) => one.atMs <= toMs && one.partition === owner.partition)?.atMs ?? 0;
  return fromMs <= Math.max(storedMs, owner.fromMs) + LONGEST_POSTPONEMENT_MS;
}

function lastDelivery(
  history: History,
  { member, partition }: Ownership,
  { toMs }: Period,
): EntryOf<'delivered'> | undefined {
  return history.of(member, 'delivered').findLast((one) => one.atMs <= toMs && one.partition === partition);
}

/**
 * Allows a migrating member to commit its phase metadata with -1 ("no offset") after the stored offset has expired. It
 * does that before it starts the partition, so `offsetsHaveExpired` does not apply yet.
 */
export const phaseFollowsExpiry = exception(
  (history, before: Commit, { partition, offset, hasPhase = false, sentMs }: Commit) =>
    hasPhase &&
    offset < 0 &&
    history
      .all('offset expired')
      .some((one) => one.partition === partition && before.atMs < one.atMs && one.atMs < sentMs),
);

/**
 * Allows repeats, skips and jumps of the stored offset in a partition, once offsets of its topic have expired and an
 * owner has then started without an offset. In that case the group starts like a new group, so with `smallest` it may
 * only repeat messages. The rule "offsets last" checks separately whether the expiry itself was allowed. See
 * docs/guide/guarantees.md#offsets-that-expire.
 */
export const offsetsHaveExpired = exception(
  (history, { name, ownerships }: PartitionHistory, { rule, atMs }: Violation) => {
    const expired = history
      .all('offset expired')
      .find(({ partition }) => topicOf(partition) === topicOf(name));
    if (expired === undefined || rule === 'in order') return false;
    if (history.rules.reset === 'smallest' && !REPEAT_RULES.includes(rule)) return false;
    // An owner that finds no stored offset has position -1, or 0 if it believes that the partition is newly added.
    return ownerships.some(
      ({ fromMs, position }) => fromMs > expired.atMs && fromMs <= atMs && position <= 0,
    );
  },
);

/**
 * Allows the owner `next` to start without an offset although the previous owner did a seek, if the stored offset has
 * expired in between. That offset must lie between `least` and `most`, where `next` would otherwise have had to start.
 * The rule "offsets last" checks whether the expiry was allowed.
 */
export const offsetExpiredAfterSeek = exception(
  (history, { partition, toMs }: Ownership, next: Ownership, least: number, most: number) =>
    next.position < 0 &&
    history
      .all('offset expired')
      .some(
        (one) =>
          one.partition === partition &&
          one.offset >= least &&
          one.offset <= most &&
          one.atMs > toMs &&
          one.atMs < next.fromMs,
      ),
);
