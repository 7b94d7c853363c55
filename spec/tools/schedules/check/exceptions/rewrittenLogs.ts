/** Exceptions for a log that was truncated, or whose topic was recreated. */
import { isSince } from '../../../../../lib/testing/kafka/protocol/Generation';
import { usesZookeeper, type Fault } from '../../plan/Schedule';
import { exception } from '../Exception';
import { topicOf, type EntryOf, type History, type Rules } from '../History';
import type { Commit, Ownership, Skip } from '../PartitionHistory';
import type { RewrittenLog } from '../RewrittenLog';
import type { Violation } from '../Violation';

/**
 * Whether members may have confused the old log with the new one. The rules about order, repeats and committed offsets
 * then do not apply to this partition, and only `nothingElseIsLost` is checked.
 */
export function mayMisreadLog(history: History, log: RewrittenLog): boolean {
  return (
    mayMissRewrite(history, log) ||
    fetchPrecedesNewsOfRecreation(history, log) ||
    newOffsetEqualsOldCommit(history, log)
  );
}

/**
 * Whether members may have missed the truncation or recreation. They may then skip the new messages that took the old
 * offsets.
 */
export function mayMissRewrite(history: History, log: RewrittenLog): boolean {
  return [
    truncationWithoutLeaderEpochs,
    truncatedOffsetFromZookeeper,
    recreationWithoutTopicIds,
    commitRacesWithRecreation,
    offsetOutlivesItsTopic,
  ].some((applies) => applies(history, log));
}

/**
 * Hides the messages that a truncation or recreation has removed from the rules about offsets. They need not be
 * delivered, and their offsets may come again with other messages.
 * See docs/reference/delivery.md#truncated-log and docs/reference/delivery.md#recreated-topic.
 */
export const messageWasRemovedFromLog = exception(
  (_history, { offset }: EntryOf<'produced'>, { endOffset }: EntryOf<'rewritten'>) => offset >= endOffset,
);

/**
 * Treats a commit or start position among the removed messages as the offset at which the log was cut. So the stored
 * offset may go back to there, and an owner may continue there.
 * See docs/reference/delivery.md#truncated-log.
 */
export const positionIsInOldLog = exception((_history, log: RewrittenLog, position: number, atMs: number) =>
  log.isOld(position, atMs),
);

/**
 * Extends `positionIsInOldLog` to the start of an ownership from before the rewrite, even if that is ahead of the
 * processed messages. A member that gets a partition straight back continues after the messages in progress.
 * See "gets the same partition back" in docs/reference/delivery.md#rebalance-and-shutdown.
 */
export const ownerStartedInOldLog = exception(
  (_history, { rewrite }: RewrittenLog, { fromMs, position }: Ownership) =>
    fromMs < rewrite.atMs && position > rewrite.endOffset,
);

/**
 * Extends `positionIsInOldLog` to the renewal of a truncated offset, even if the member has read that far in the new
 * log. A renewal stores the offset again as it is, with its leader epoch.
 * See docs/reference/offsets.md#offsets-of-quiet-partitions.
 */
export const renewalKeepsTruncatedOffset = exception(
  (history, { rewrite }: RewrittenLog, before: Commit, commit: Commit) => {
    const { member, partition, store, offset, sentMs } = commit;
    if (history.rules.commits !== 'manual' || rewrite.cause !== 'election') return false;
    if (store !== 'kafka' || before.offset !== offset) return false;
    // If the application has asked for this offset since the truncation, the commit is no renewal.
    return !history
      .of(member, 'call')
      .some(
        ({ request, atMs }) =>
          atMs > rewrite.atMs &&
          atMs <= sentMs &&
          request.kind === 'commit' &&
          request.positions[partition] === offset,
      );
  },
);

/**
 * Allows skips and repeats after a truncation on old brokers. Detecting it needs leader epochs, which they lack.
 * See docs/reference/delivery.md#when-a-truncation-goes-undetected.
 */
export const truncationWithoutLeaderEpochs = exception(
  ({ rules }, { rewrite }: RewrittenLog) => rewrite.cause === 'election' && !hasEpochsAndTopicIds(rules),
);

/**
 * Allows skips and repeats after a truncation, if an owner may have started at a truncated offset from ZooKeeper. That
 * has no leader epoch, so detection begins only with the first fetched message.
 * See docs/reference/delivery.md#when-a-truncation-goes-undetected.
 */
export const truncatedOffsetFromZookeeper = exception(
  ({ rules }, log: RewrittenLog) =>
    log.rewrite.cause === 'election' && storeOf(rules) !== 'kafka' && hasOwnerFromOldLog(log),
);

/**
 * Allows skips and repeats after a recreation on old brokers, unless the members are sure to watch the topic in
 * ZooKeeper. Without topic ids, they keep the old offsets.
 * See docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const recreationWithoutTopicIds = exception(
  ({ rules }, { rewrite }: RewrittenLog) =>
    rewrite.cause === 'recreation' &&
    !hasEpochsAndTopicIds(rules) &&
    (rules.membership === 'migrating' || !usesZookeeper(rules)),
);

/**
 * Allows repeats after a recreation on old brokers, if the owner has read the new topic at its old position.
 * Without topic ids, a fetch can be faster than the watch event from ZooKeeper. See `mayMisreadLog` for the rules that
 * this turns off.
 * See "A topic is deleted and created again" in docs/reference/delivery.md#what-may-be-repeated-or-lost.
 */
export const fetchPrecedesNewsOfRecreation = exception(
  ({ rules }, { rewrite, deliveries, oldDeliveries }: RewrittenLog) => {
    if (rewrite.cause !== 'recreation' || hasEpochsAndTopicIds(rules)) return false;
    const [first] = deliveries;
    if (first?.ownership === undefined || first.ownership.fromMs >= rewrite.atMs) return false;
    // If the old position was 0, only a second start at 0 shows the early fetch.
    const hasStartedOver = deliveries.filter(({ offset }) => offset === 0).length > 1;
    return (
      first.offset > 0 || (hasStartedOver && !oldDeliveries.some((one) => one.ownership === first.ownership))
    );
  },
);

/** How long a member relies on a broker's confirmation of a topic id, plus the time of a commit to its proxy. */
const CONFIRMATION_MS = 1_100;
/** The faults that can hold up a commit after its topic was confirmed, or lead to a stale confirmation. */
const DELAYS: readonly Fault['kind'][] = ['stall', 'slow', 'silence', 'isolate broker'];

/**
 * Allows an old offset to be stored for a recreated topic, with the skips and repeats that follow, if it was sent
 * within 1.1 s of the recreation, or after a fault that delays requests or isolates a broker. A commit has no topic id,
 * so the member relies on its last check of the topic.
 * See "just before a commit" in docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const commitRacesWithRecreation = exception((history, log: RewrittenLog) => {
  const fromMs = log.rewrite.atMs;
  return log
    .writtenBack()
    .some(
      ({ member, sentMs }) =>
        sentMs < fromMs + CONFIRMATION_MS ||
        history
          .faultsOf(member, { fromMs, toMs: sentMs })
          .some((fault) => DELAYS.includes(fault.kind) || ('isolated' in fault && fault.isolated !== null)),
    );
});

/**
 * Allows skips and repeats after a recreation, if an owner has started at an offset of the old topic that it could not
 * recognise. Kafka before 0.10.2 keeps the offsets of a deleted topic, and with KRaft brokers, ZooKeeper has no topic
 * znode to compare its offsets with.
 * See docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const offsetOutlivesItsTopic = exception(({ rules }, log: RewrittenLog) => {
  const store = storeOf(rules);
  const staysInKafka = store !== 'zookeeper' && !isSince(rules.kafka, '0.10.2');
  const staysInZookeeper = store !== 'kafka' && rules.kafka === '4';
  return log.rewrite.cause === 'recreation' && (staysInKafka || staysInZookeeper) && hasOwnerFromOldLog(log);
});

/**
 * Allows repeats after a recreation, if an owner has discarded an offset of the new topic that equals its own last
 * commit in the old one. Offsets have no topic id, so it cannot tell the two apart. See `mayMisreadLog` for the rules
 * that this turns off.
 * See "equals a member's last commit" in docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const newOffsetEqualsOldCommit = exception((_history, { partition, rewrite }: RewrittenLog) => {
  const stored = partition.commits.filter(({ outcome }) => outcome === 'stored');
  return partition.ownerships.some(({ member, position, fromMs }) => {
    if (rewrite.cause !== 'recreation' || position >= 0 || fromMs < rewrite.atMs) return false;
    const before = stored.filter((one) => one.atMs < fromMs);
    const own = before.findLast((one) => one.member === member);
    const last = before.at(-1);
    return own !== undefined && own.atMs < rewrite.atMs && last !== own && last?.offset === own.offset;
  });
});

/**
 * Allows repeats after a recreation, if a member that had subscribed to the old topic gets a partition at an offset of
 * the new one, and notices the recreation only then. Offsets have no topic id, so it must assume that this one is of the
 * old topic. From that member's start on, the partition's messages and stored offset may go back.
 * See "before it has noticed" in docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const newOwnerNoticesRecreationLate = exception(
  (history, log: RewrittenLog, { rule, atMs }: Violation) => {
    if (rule !== 'nothing is repeated' && rule !== 'offsets never go back') return false;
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
      // The member's first reset in the new topic shows when it has noticed the recreation.
      const reset = history
        .of(member, 'reset')
        .find((one) => one.atMs >= rewrite.atMs && topicOf(one.partition) === topic);
      return knewOldTopic && reset?.from === null && reset.atMs >= fromMs && reset.atMs <= toMs;
    });
  },
);

/**
 * After a truncation, allows `auto.offset.reset` to skip messages unless it is `smallest`. It applies if the member's
 * position is beyond the end of the log.
 * See docs/reference/delivery.md#when-a-truncation-goes-undetected.
 */
export const resetAfterTruncation = exception(
  (_history, { rewrite }: RewrittenLog) => rewrite.cause === 'election',
);

/**
 * Allows a member to skip the first messages of a recreated topic, unless it has read the old one and owned the
 * partition since before the recreation. The offsets were deleted with the topic, and a member that starts later can
 * miss the change.
 * See docs/reference/delivery.md#no-stored-offset and docs/reference/delivery.md#how-a-recreation-is-detected.
 */
export const newOwnerMissesRecreation = exception(
  (history, { partition, rewrite }: RewrittenLog, { member, atMs }: Skip) => {
    const hasRead = history
      .of(member, 'delivered')
      .some((one) => one.partition === partition.name && one.atMs < rewrite.atMs);
    const wasOwner = partition.ownerships.some(
      (one) => one.member === member && one.fromMs < rewrite.atMs && one.toMs >= atMs,
    );
    return rewrite.cause === 'recreation' && !(hasRead && wasOwner);
  },
);

/** Of the releases that schedules use, 3.9 is the first with leader epochs in fetches and with topic ids. */
function hasEpochsAndTopicIds({ kafka }: Rules): boolean {
  return isSince(kafka, '3.9');
}

/** Where an owner may find its offset. In a migration, that can be either store. */
function storeOf({ membership, store }: Rules): Rules['store'] {
  return membership === 'migrating' ? 'dual' : store;
}

/** Whether a member that owned the partition after the rewrite had started at a position among the removed messages. */
function hasOwnerFromOldLog(log: RewrittenLog): boolean {
  return log.partition.ownerships.some(
    (one) => one.toMs > log.rewrite.atMs && log.isOld(one.position, log.startChosenMs(one)),
  );
}
