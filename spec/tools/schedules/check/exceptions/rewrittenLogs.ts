/**
 * Cases in which the checker relaxes its rules because a partition's log was rewritten: an unclean leader election
 * truncated the log, or the topic was deleted and recreated.
 */
import { isSince } from '../../../../../lib/testing/kafka/protocol/Generation';
import { usesZookeeper, type Fault } from '../../plan/Schedule';
import { callsFor } from '../calls';
import { exception } from '../Exception';
import { topicOf, type EntryOf, type History, type Rules } from '../History';
import {
  lastOwnership,
  type Commit,
  type Ownership,
  type PartitionHistory,
  type Skip,
} from '../PartitionHistory';
import type { RewrittenLog } from '../RewrittenLog';
import { REPEAT_RULES, type Violation } from '../Violation';

/**
 * Whether members may have confused the log from before a truncation or recreation with the log after it. The checker
 * then skips its rules about order, repeats and committed offsets for this partition, and runs the weaker check
 * `nothingElseIsLost` instead.
 */
export function mayMisreadLog(history: History, log: RewrittenLog): boolean {
  return (
    mayMissRewrite(history, log) ||
    commitRacesWithRecreation(history, log) ||
    fetchPrecedesNewsOfRecreation(history, log) ||
    newOffsetEqualsOldCommit(history, log)
  );
}

/**
 * Whether members may have failed to notice the truncation or recreation. Such members may skip the new messages that
 * reuse the offsets of removed messages.
 */
export function mayMissRewrite(history: History, log: RewrittenLog): boolean {
  return [
    truncationWithoutLeaderEpochs,
    truncatedOffsetFromZookeeper,
    recreationWithoutTopicIds,
    racingCommitIsNotCorrected,
    topicCheckFailsWithoutZookeeper,
    offsetOutlivesItsTopic,
  ].some((applies) => applies(history, log));
}

/**
 * Makes the rules about offsets ignore the messages that a truncation or recreation has removed. These messages need
 * not be delivered, and new messages may reuse their offsets. See
 * docs/guide/guarantees.md#messages-that-kafka-has-deleted.
 */
export const messageWasRemovedFromLog = exception(
  (_history, { offset }: EntryOf<'produced'>, { endOffset }: EntryOf<'rewritten'>) => offset >= endOffset,
);

/**
 * Applies to a commit or start position that points into messages that a truncation or recreation has removed. The
 * checker replaces such a position with the offset at which the log was cut. So the stored offset may go back to that
 * offset, and an owner may continue from it.
 */
export const positionIsInOldLog = exception((_history, log: RewrittenLog, position: number, atMs: number) =>
  log.isOld(position, atMs),
);

/**
 * Applies when a member starts to read a partition, and a later truncation or topic recreation moves the log's end
 * below the member's start offset. The checker then treats that new end as the start offset.
 *
 * `positionIsInOldLog` recognises only offsets up to the group's first unprocessed message. A member can start beyond
 * that: if a rebalance gives it the same partition back, it continues where it was, even while earlier messages are
 * still being processed.
 */
export const ownerStartedInOldLog = exception(
  (_history, { rewrite }: RewrittenLog, { fromMs, position }: Ownership) =>
    fromMs < rewrite.atMs && position > rewrite.endOffset,
);

/**
 * Applies when, after a truncation, a member commits the stored offset again to keep it from expiring. The checker
 * judges this refresh as if it were the original commit, because the refresh keeps the original leader epoch. So the
 * offset may still point into removed messages, even if the member has since read that far in the new log.
 */
export const refreshKeepsTruncatedOffset = exception(
  (history, { rewrite }: RewrittenLog, before: Commit, commit: Commit) => {
    const { store, offset, sentMs } = commit;
    if (history.rules.commits !== 'manual' || rewrite.cause !== 'election') return false;
    if (store !== 'kafka' || before.offset !== offset) return false;
    // If the application has asked for this offset since the truncation, the commit is not a refresh.
    return !callsFor(history, commit).some(({ fromMs }) => fromMs > rewrite.atMs && fromMs <= sentMs);
  },
);

/**
 * Allows a member to move the stored offset back to a truncation point, if that offset was stored by the retry of a
 * commit that was first sent before the truncation, or before the group had read that far in the new log. The retry
 * still points into the removed messages, even if the member has since read that far.
 */
export const retryStoredTruncatedOffset = exception(
  (_history, log: RewrittenLog, { rule, atMs }: Violation) => {
    const { partition, rewrite } = log;
    if (rule !== 'offsets never go back' || rewrite.cause !== 'election') return false;
    const { commits } = partition;
    const back = commits.find((one) => one.atMs === atMs && one.offset === rewrite.endOffset);
    if (back === undefined) return false;
    const own = commits.filter((one) => one.member === back.member && one.sentMs < back.sentMs);
    const [retry, ...earlier] = own.toSorted((a, b) => b.sentMs - a.sentMs);
    const first = earlier.findIndex(
      ({ offset, sentMs }) => sentMs < rewrite.atMs || log.isOld(offset, sentMs),
    );
    const attempts = earlier.slice(0, first + 1);
    return (
      attempts.length > 0 &&
      attempts.every((one) => one.offset === retry?.offset && (one.outcome !== 'stored' || one.isAbandoned))
    );
  },
);

/**
 * Allows skips and repeats after a truncation on old brokers. A member needs leader epochs to detect a truncation, and
 * these brokers do not provide them. A member at offset 100 thus misses the new messages 90 to 99 if the log is cut
 * back to 90 and then grows to 120. See docs/guide/guarantees.md#changes-that-a-member-cannot-detect.
 */
export const truncationWithoutLeaderEpochs = exception(
  ({ rules }, { rewrite }: RewrittenLog) => rewrite.cause === 'election' && !hasEpochsAndTopicIds(rules),
);

/**
 * Allows skips and repeats after a truncation, if an owner may have started at an offset from ZooKeeper that points
 * into the removed messages. Offsets in ZooKeeper have no leader epoch, so the owner cannot detect a truncation that
 * happened before it fetched its first message. See docs/guide/guarantees.md#changes-that-a-member-cannot-detect.
 */
export const truncatedOffsetFromZookeeper = exception(
  ({ rules }, log: RewrittenLog) =>
    log.rewrite.cause === 'election' && storeOf(rules) !== 'kafka' && hasOwnerFromOldLog(log),
);

/**
 * Allows skips and repeats after a topic was recreated on brokers without topic ids. Members then miss the recreation,
 * and keep their old offsets. This does not apply to members that use ZooKeeper and are not set up to migrate, because
 * they notice the recreation through a ZooKeeper watch. See
 * docs/guide/guarantees.md#changes-that-a-member-cannot-detect.
 */
export const recreationWithoutTopicIds = exception(
  ({ rules }, { rewrite }: RewrittenLog) =>
    rewrite.cause === 'recreation' &&
    !hasEpochsAndTopicIds(rules) &&
    (rules.membership === 'migrating' || !usesZookeeper(rules)),
);

/**
 * Allows repeats after a topic was recreated on brokers without topic ids, if the owner read the new topic from its
 * position in the old topic. A fetch can return before ZooKeeper's watch event reports the recreation. See
 * `mayMisreadLog` for the rules that this turns off.
 */
export const fetchPrecedesNewsOfRecreation = exception(
  ({ rules }, { rewrite, deliveries, oldDeliveries }: RewrittenLog) => {
    if (rewrite.cause !== 'recreation' || hasEpochsAndTopicIds(rules)) return false;
    const [first] = deliveries;
    if (first?.ownership === undefined || first.ownership.fromMs >= rewrite.atMs) return false;
    // A fetch from the old position normally shows as a first delivery above offset 0. If the old position was 0, the
    // only sign is that offset 0 was delivered twice.
    const hasStartedOver = deliveries.filter(({ offset }) => offset === 0).length > 1;
    return (
      first.offset > 0 || (hasStartedOver && !oldDeliveries.some((one) => one.ownership === first.ownership))
    );
  },
);

/**
 * For this long after a topic is recreated, a member may still commit an offset of the deleted topic. The member trusts
 * its last check of the topic's id for 1 s, and the commit gets another 100 ms to reach the test proxy.
 */
const CONFIRMATION_MS = 1_100;
/**
 * The faults that can delay a commit after the member has checked the topic's id, or make that check return the old id.
 */
const DELAYS: readonly Fault['kind'][] = ['stall', 'slow', 'silence', 'isolate broker'];

/**
 * Allows a member to commit an offset of a deleted topic to the recreated topic, and allows the resulting repeats. A
 * commit carries no topic id, so the member has to rely on its last check of the topic's id.
 */
export const commitRacesWithRecreation = exception(
  (history, log: RewrittenLog) => racingCommits(history, log).length > 0,
);

/**
 * Allows skips after such a commit, if its member could not correct it before it gave up the partition: the member did
 * not release the partition in order, or another fault disturbed its check. With Kafka 4's protocol, the coordinator
 * assigns the new topic's partitions without waiting for that release. See
 * docs/guide/guarantees.md#changes-that-a-member-cannot-detect.
 */
export const racingCommitIsNotCorrected = exception((history, log: RewrittenLog) =>
  racingCommits(history, log).some(({ member, sentMs, isCopy }) => {
    const owner = lastOwnership(log.partition.ownerships, member, sentMs);
    if (isCopy || history.rules.hasConsumerProtocol === true || owner?.end !== 'released') return true;
    return history
      .faultsOf(member, { fromMs: sentMs, toMs: owner.toMs })
      .some((fault) => fault.kind !== 'recreate topic' || delays(fault));
  }),
);

/** The old offsets that were committed within 1.1 s of the recreation, or after a fault that delays requests. */
function racingCommits(history: History, log: RewrittenLog): Commit[] {
  const fromMs = log.rewrite.atMs;
  return log
    .writtenBack()
    .filter(
      ({ member, sentMs }) =>
        sentMs < fromMs + CONFIRMATION_MS || history.faultsOf(member, { fromMs, toMs: sentMs }).some(delays),
    );
}

function delays(fault: Fault): boolean {
  return DELAYS.includes(fault.kind) || ('isolated' in fault && fault.isolated !== null);
}

/**
 * Allows a member to commit an offset of a deleted topic to Kafka while ZooKeeper restarts, on brokers without topic
 * ids. Only ZooKeeper can then tell the member that the topic was recreated, so the check before the commit fails.
 */
export const topicCheckFailsWithoutZookeeper = exception(
  (history, log: RewrittenLog) =>
    !hasEpochsAndTopicIds(history.rules) &&
    log
      .writtenBack()
      .some(
        ({ member, store, sentMs }) =>
          store === 'kafka' &&
          history
            .faultsOf(member, { fromMs: sentMs, toMs: sentMs })
            .some(({ kind }) => kind === 'restart zookeeper'),
      ),
);

/**
 * Allows skips and repeats after a topic was recreated, if an owner started at an offset of the old topic that was
 * stored in Kafka before 0.10.2. These brokers keep the offsets of a deleted topic. See
 * docs/guide/guarantees.md#changes-that-a-member-cannot-detect.
 */
export const offsetOutlivesItsTopic = exception(({ rules }, log: RewrittenLog) => {
  const staysInKafka = storeOf(rules) !== 'zookeeper' && !isSince(rules.kafka, '0.10.2');
  return log.rewrite.cause === 'recreation' && staysInKafka && hasOwnerFromOldLog(log);
});

/**
 * Allows repeats after a topic was recreated, if an owner discarded a valid offset of the new topic because that offset
 * equals the owner's last commit in the old topic. Offsets carry no topic id, so the owner cannot tell the two apart.
 * See `mayMisreadLog` for the rules that this turns off.
 */
export const newOffsetEqualsOldCommit = exception((_history, { partition, rewrite }: RewrittenLog) => {
  const stored = partition.commits.filter(({ outcome }) => outcome === 'stored');
  return partition.ownerships.some(({ member, position, fromMs }) => {
    if (rewrite.cause !== 'recreation' || position >= 0 || fromMs < rewrite.atMs) return false;
    // When a migration gives a member a partition, the member first commits the stored offset again, only to write the
    // migration's phase into the offset's metadata. That commit does not replace the offset that the member remembers
    // from the old topic.
    const previous = partition.ownerships.findLast((one) => one.member === member && one.fromMs < fromMs);
    const sinceMs = Math.max(previous?.toMs ?? 0, rewrite.atMs);
    const onlyStoresPhase = (one: Commit): boolean =>
      one.member === member && one.hasPhase === true && one.sentMs > sinceMs;
    const before = stored.filter((one) => one.atMs < fromMs && !onlyStoresPhase(one));
    const own = before.findLast((one) => one.member === member);
    const last = before.at(-1);
    return own !== undefined && own.atMs < rewrite.atMs && last !== own && last?.offset === own.offset;
  });
});

/**
 * Applies when a member that subscribed to a topic before it was recreated takes over one of the new topic's
 * partitions, and only then notices the recreation. Offsets carry no topic id, so the member must assume that the
 * stored offset belongs to the old topic, and discards it although it is valid. The member may then repeat messages,
 * and commit a lower offset.
 */
export const newOwnerNoticesRecreationLate = exception(
  (history, log: RewrittenLog, { rule, atMs }: Violation) => {
    if (!REPEAT_RULES.includes(rule)) return false;
    const { partition, rewrite } = log;
    const topic = topicOf(partition.name);
    return partition.ownerships.some((owner) => {
      const { member, position, fromMs, toMs } = owner;
      if (rewrite.cause !== 'recreation' || position <= 0 || fromMs < rewrite.atMs || fromMs > atMs)
        return false;
      if (log.isOld(position, log.startChosenMs(owner))) return false;
      const knewOldTopic = history.of(member, 'started', 'reading').some((one) => {
        const topics = one.type === 'started' ? one.topics : [one.topic ?? topic];
        return one.atMs < rewrite.atMs && topics.includes(topic);
      });
      // The member's first offset reset in the new topic shows when it has noticed the recreation.
      const reset = history
        .of(member, 'reset')
        .find((one) => one.atMs >= rewrite.atMs && topicOf(one.partition) === topic);
      return knewOldTopic && reset?.from === null && reset.atMs >= fromMs && reset.atMs <= toMs;
    });
  },
);

/**
 * On KRaft brokers, allows repeats after an owner has found no offset, if the topic was recreated before the group had
 * committed for it in ZooKeeper. No old topic id is stored then, so a new member commits without recording the
 * recreation, and a member that records it later discards those offsets.
 */
export const lateMarkDiscardsNewOffsets = exception(
  (history, { name, ownerships }: PartitionHistory, { rule, atMs }: Violation) => {
    if (!REPEAT_RULES.includes(rule)) return false;
    const isOfTopic = ({ partition }: { partition: string }): boolean => topicOf(partition) === topicOf(name);
    const recreation = history.all('rewritten').find((one) => one.cause === 'recreation' && isOfTopic(one));
    const first = history
      .all('commit')
      .find((one) => one.store === 'zookeeper' && one.outcome === 'stored' && isOfTopic(one));
    if (history.rules.kafka !== '4' || recreation === undefined || first === undefined) return false;
    return (
      first.atMs > recreation.atMs &&
      ownerships.some(({ position, fromMs }) => position < 0 && first.atMs < fromMs && fromMs <= atMs)
    );
  },
);

/**
 * Allows a member to skip the first messages of a recreated topic. The stored offsets were deleted with the old topic,
 * and a member that starts later may not notice the recreation. This does not apply to a member that read the old topic,
 * unless it has removed that topic's streams since. See docs/guide/guarantees.md#settings-that-skip-messages.
 */
export const newOwnerMissesRecreation = exception(
  (history, { partition, rewrite }: RewrittenLog, { member, atMs }: Skip) => {
    const topic = topicOf(partition.name);
    const lastRead = history
      .of(member, 'delivered')
      .findLast((one) => topicOf(one.partition) === topic && one.atMs < rewrite.atMs);
    return (
      lastRead === undefined ||
      history
        .of(member, 'streams ending')
        .some((one) => one.topic === topic && one.atMs >= lastRead.atMs && one.atMs <= atMs)
    );
  },
);

/**
 * Whether the brokers support topic ids, and leader epochs in fetches. Of the Kafka releases that schedules use, 3.9 is
 * the first to support them.
 */
function hasEpochsAndTopicIds({ kafka }: Rules): boolean {
  return isSince(kafka, '3.9');
}

/** The store from which an owner may have read its start offset. During a migration, that can be ZooKeeper or Kafka. */
function storeOf({ membership, store }: Rules): Rules['store'] {
  return membership === 'migrating' ? 'dual' : store;
}

/**
 * Whether any member that owned the partition after the truncation or recreation had started at a position that points
 * into the removed messages.
 */
function hasOwnerFromOldLog(log: RewrittenLog): boolean {
  return log.partition.ownerships.some(
    (one) => one.toMs > log.rewrite.atMs && log.isOld(one.position, log.startChosenMs(one)),
  );
}
