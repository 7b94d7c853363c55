/** Exceptions to "offsets last", and for what follows when an offset has expired. */
import { exception } from '../Exception';
import { topicOf, type EntryOf, type History, type Period } from '../History';
import type { Ownership, PartitionHistory } from '../PartitionHistory';
import type { Violation } from '../Violation';

/**
 * Allows an offset in Kafka to expire while its owner in a ZooKeeper group has `offsets.storage=zookeeper`. Nobody
 * commits to Kafka then, so the offset is left over from an earlier time.
 * See docs/reference/offsets.md#change-where-offsets-are-stored.
 */
export const expiredOffsetIsNotInUse = exception(
  ({ rules }, { side }: Ownership) => side === 'zookeeper' && rules.store === 'zookeeper',
);

/**
 * Allows an offset in Kafka to expire while its owner reads through ZooKeeper during a migration. In those phases, the
 * current offsets are in ZooKeeper, whatever `offsets.storage` says.
 * See docs/reference/migrating.md#phases.
 */
export const migrationKeepsOffsetsInZookeeper = exception(
  (history, { member, side }: Ownership, { fromMs, toMs }: Period) =>
    side === 'zookeeper' &&
    [fromMs, toMs].some((atMs) => (history.phaseOf(member, atMs) ?? 'zookeeper') !== 'zookeeper'),
);

/**
 * Allows an offset to expire if its owner had a fault while it should have renewed it, or in the session timeout
 * before. Commits fail during a fault.
 * See docs/reference/errors.md#offsets.
 */
export const renewalFailsDuringFault = exception((history, { member }: Ownership, { fromMs, toMs }: Period) =>
  history.wasCutOff(member, { fromMs: fromMs - history.rules.sessionMs, toMs }, 'kafka'),
);

/**
 * With manual commits, allows an offset to go without a renewal for 15 minutes while its partition delivers messages.
 * The application may be committing them through another client.
 * See docs/reference/offsets.md#offsets-of-quiet-partitions.
 */
export const renewalWaitsWhileMessagesArrive = exception(
  (history, owner: Ownership, period: Period) =>
    mayPostponeRenewal(history, owner, period) &&
    (lastDelivery(history, owner, period)?.atMs ?? -Infinity) >= period.fromMs,
);

/**
 * With manual commits on Kafka 1.1, allows an offset to go without a renewal for 15 minutes after messages that were
 * delivered but not committed. An open transaction may be committing them, which these brokers do not report.
 * See docs/reference/offsets.md#offsets-of-quiet-partitions.
 */
export const renewalWaitsAfterUncommittedMessages = exception(
  (history, owner: Ownership, period: Period, storedOffset: number) =>
    history.rules.kafka === '1.1' &&
    mayPostponeRenewal(history, owner, period) &&
    (lastDelivery(history, owner, period)?.offset ?? -1) >= storedOffset,
);

/**
 * With manual commits and no group, allows an offset to go without a renewal for 15 minutes until the member has
 * committed something itself. It may only be inspecting another group's messages.
 * See docs/reference/offsets.md#offsets-of-quiet-partitions.
 */
export const renewalWaitsWithoutGroup = exception(
  (history, owner: Ownership, period: Period) =>
    history.rules.membership === 'none' &&
    mayPostponeRenewal(history, owner, period) &&
    !history.of(owner.member, 'commit').some(({ atMs }) => atMs < period.fromMs),
);

/** How long a member may postpone a renewal. */
const LONGEST_POSTPONEMENT_MS = 15 * 60_000;

/**
 * Whether commits are manual, and the period began within 15 minutes of the partition's last commit or the owner's
 * start.
 */
function mayPostponeRenewal(history: History, owner: Ownership, { fromMs, toMs }: Period): boolean {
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
 * Allows a partition to repeat and skip messages, and its offset to jump, from when an owner starts without an offset
 * after offsets of the topic have expired. The group then starts like a new one. Whether they were allowed to expire is
 * up to "offsets last".
 * See docs/reference/delivery.md#how-long-offsets-last.
 */
export const offsetsHaveExpired = exception(
  (history, { name, ownerships }: PartitionHistory, { rule, atMs }: Violation) => {
    const expired = history
      .all('offset expired')
      .find(({ partition }) => topicOf(partition) === topicOf(name));
    if (expired === undefined || rule === 'in order') return false;
    // An owner without an offset has position -1, or 0 if it takes the partition for a new one.
    return ownerships.some(
      ({ fromMs, position }) => fromMs > expired.atMs && fromMs <= atMs && position <= 0,
    );
  },
);
