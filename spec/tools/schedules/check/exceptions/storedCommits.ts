/**
 * Cases in which the checker relaxes its rules "commits are stored" and "late commits follow". By these rules,
 * `commitOffsets` stores its positions before it resolves, a message that was in progress follows when it is processed,
 * and nothing else is stored unless automatic commits are on.
 */
import { CALL_LIMIT_MS, callsOf, isCommit } from '../calls';
import { exception, tolerance } from '../Exception';
import { commitLimitMs, topicOf, TRANSIT_MS, type Period } from '../History';
import { lateCommitsOf, type LateCommit } from '../lateCommits';
import { isCommitEntry } from '../LoopItem';
import {
  furthestPosition,
  lastOwnership,
  type Commit,
  type Ownership,
  type PartitionHistory,
} from '../PartitionHistory';
import type { RequestedCommit } from '../RequestedCommit';
import { mayLosePartition } from './lostPartitions';
import { hadFaultOrStall } from './measurement';
import { refusedSeekBefore } from './repeats';

/**
 * Allows `commitOffsets` to resolve without storing its offset, if the member stored a higher offset during the call.
 * Overlapping commits are merged, and only the highest offset is stored.
 */
export const higherOffsetStoredDuringCall = exception(
  (_history, { position, storedDuringCall }: RequestedCommit) =>
    storedDuringCall.some((offset) => offset > position),
);

/**
 * Allows `commitOffsets` to resolve without sending a request, if an overlapping call asks for a higher offset that is
 * already stored. The two calls are merged, and an offset that is already stored needs no request.
 */
export const overlappingCallStoredHigherOffset = exception(
  (history, { partition, call, position, current = -1 }: RequestedCommit) =>
    current > position &&
    callsOf(history)
      .filter(isCommit)
      .some(
        ({ member, atMs, endMs, request }) =>
          member === call.member &&
          atMs < call.endMs &&
          endMs >= call.atMs &&
          request.positions[partition.name] === current,
      ),
);

/**
 * Allows `commitOffsets` to resolve without sending a request, if a late commit becomes due during the call, and asks
 * for a higher offset that is already stored. That happens after a seek back. The two are merged like overlapping calls.
 */
export const lateCommitHasStoredOffset = exception(
  (history, { partition, call, position, current = -1 }: RequestedCommit) =>
    current > position &&
    lateCommitsOf(history).some(
      (late) =>
        late.member === call.member &&
        late.partition === partition.name &&
        late.offset === current &&
        call.atMs <= late.fromMs &&
        late.fromMs < call.endMs,
    ),
);

/**
 * Allows `commitOffsets` to resolve without storing its offset, if the member did a seek during the call, and a
 * position from after that seek is stored instead. The later commit wins, even with a lower offset.
 */
export const positionAfterSeekReplacesCommit = exception(
  (_history, { partition, call, owner, storedDuringCall, current = -1 }: RequestedCommit) =>
    partition.seeks
      .filter((seek) => seek.ownership === owner && seek.atMs >= call.atMs && seek.atMs <= call.endMs)
      .some((seek) =>
        [current, ...storedDuringCall].some(
          (offset) => offset >= seek.position && offset <= furthestPosition(partition, seek, call.endMs),
        ),
      ),
);

/**
 * Allows `commitOffsets` to resolve although a different offset is stored, if the member believes that the requested
 * offset is stored already: it last committed that offset, or read it when it got the partition. The member then sends
 * no request, and so does not notice if another member has committed since, as after a lost session.
 */
export const memberStoredOffsetBefore = exception(
  (_history, commit: RequestedCommit) => lastKnownToCaller(commit)?.offset === commit.position,
);

/**
 * Allows `commitOffsets()` without arguments to store nothing, if the position is below the stored offset and the
 * member did no seek between storing that offset and the call. A member ignores a lower offset, and warns only if the
 * application passed that offset explicitly.
 */
export const positionIsBelowStoredOffset = exception((_history, commit: RequestedCommit) => {
  const { call, position, seek } = commit;
  const last = lastKnownToCaller(commit);
  return (
    call.request.form !== 'listed' &&
    last !== undefined &&
    last.offset > position &&
    last.sentMs >= (seek?.atMs ?? 0)
  );
});

/**
 * Allows `commitOffsets()` without arguments to store nothing, if the member reports the stored offset as its position,
 * and has done no seek since it got the partition. A message at which it left its loop is then below that offset, as
 * after an uncommitted seek back in an earlier ownership. A member ignores a lower offset.
 */
export const leftMessageIsBelowStoredOffset = exception(
  (_history, { partition, call: { entry }, seek, current }: RequestedCommit) =>
    seek === undefined && isCommitEntry(entry) && entry.request.positions[partition.name] === current,
);

/**
 * Allows `commitOffsets()` without arguments to store nothing, if a rejected seek made the member restart below the
 * stored offset, and the member's position is still below the stored offset. A member commits a lower offset only after
 * a successful seek.
 */
export const refusedSeekLeavesHigherOffset = exception(
  (history, { partition, call, owner, seek, position, sent, current = -1 }: RequestedCommit) =>
    owner !== undefined &&
    call.request.form !== 'listed' &&
    owner.position <
      (sent.findLast((one) => one.outcome === 'stored' && one.sentMs < owner.fromMs)?.offset ?? -1) &&
    position < current &&
    refusedSeekBefore(history, partition, owner) <= owner.position &&
    seek === undefined,
);

/**
 * The offset that the calling member believes to be stored: its own last commit, or else the committed offset at which
 * it started to read the partition.
 */
function lastKnownToCaller({
  owner,
  sent,
  storedByCaller,
}: RequestedCommit): Pick<Commit, 'offset' | 'sentMs'> | undefined {
  const start = sent.find(({ offset }) => offset === owner?.position);
  return storedByCaller.at(-1) ?? (start && { offset: start.offset, sentMs: 0 });
}

/**
 * Allows `commitOffsets` to ignore an explicitly passed offset, if the member has logged a warning about an ignored
 * commit for that partition, in this call or an earlier call. A member ignores an offset below the stored offset, and
 * warns only once per partition.
 */
export const commitIgnoredWithWarning = exception(
  (history, { partition, call }: RequestedCommit) =>
    call.request.form === 'listed' &&
    history
      .of(call.member, 'commit ignored')
      .some((one) => one.partition === partition.name && one.atMs <= call.endMs),
);

/**
 * Allows `commitOffsets` to ignore a position that points into messages that a truncation or recreation has removed.
 * Committing that position would skip the new messages that reuse those offsets.
 */
export const commitOfLostMessages = exception(
  (history, { partition: { name }, call, position }: RequestedCommit) => {
    const rewrite = history.rewriteOf(name);
    if (rewrite === undefined || position < rewrite.endOffset) return false;
    const last = history.producedBefore(rewrite).at(-1);
    // Require only that the truncating or recreating fault (it has `refill`) has begun by the end of the call.
    // `rewrite.atMs` may be later, because a topic may be deleted long before it is created again.
    const hasBegun = history
      .faultsOf(call.member, { fromMs: 0, toMs: call.endMs })
      .some((fault) => 'refill' in fault && fault.topic === topicOf(name));
    return hasBegun && position <= (last?.offset ?? -1) + 1;
  },
);

/**
 * Allows `commitOffsets` to ignore a position that the member reached in a recreated topic by continuing at its offset
 * from the old topic. When the member detects the recreation, it discards that position and starts over.
 */
export const commitOfUndetectedRecreation = exception((history, { partition, call }: RequestedCommit) => {
  const { name, ownerships, skips } = partition;
  const { member, atMs, endMs } = call;
  const rewrite = history.rewriteOf(name);
  return (
    rewrite?.cause === 'recreation' &&
    history.deletionOf(member, name, { fromMs: 0, toMs: endMs }) !== undefined &&
    ownerships.some((one) => one.member === member && one.fromMs < rewrite.atMs && one.toMs >= atMs) &&
    !skips.some((one) => one.cause === 'reset' && one.atMs >= rewrite.atMs && one.atMs <= atMs)
  );
});

/**
 * Without automatic commits, allows a member to commit an offset that it believes is already stored, although the
 * application has not asked for it. Members do this to keep Kafka from expiring the offset, or to record a migration in
 * the offset's metadata. The history must show an earlier commit of the same offset that was not refused, and that
 * neither this member nor an earlier owner has overwritten.
 */
export const refreshRepeatsOffset = exception(
  (history, { commits, ownerships }: PartitionHistory, { member, offset, sentMs }: Commit) => {
    const claimMs = history.attemptBefore(
      member,
      lastOwnership(ownerships, member, sentMs)?.fromMs ?? sentMs,
    );
    const isKnown = (one: Commit): boolean =>
      one.outcome === 'stored' &&
      (one.member === member ? !one.isAbandoned && one.atMs < sentMs : one.atMs < claimMs);
    const isReplaced = ({ store, atMs }: Commit): boolean =>
      commits.some(
        (one) => one.store === store && one.offset !== offset && one.sentMs > atMs && isKnown(one),
      );
    return (
      commits.findLast(
        (one) =>
          one.offset === offset && one.sentMs < sentMs && one.outcome !== 'refused' && !isReplaced(one),
      ) !== undefined
    );
  },
);

/**
 * Without automatic commits, allows a migrating member to commit -1 although the application has not asked for it. A
 * migration records its phase in the metadata of each partition's offset. If a partition has no offset, the member
 * commits that metadata with -1, which all clients read as "no offset".
 */
export const phaseWithoutOffset = exception(
  (_history, { offset, hasPhase = false }: Commit) => hasPhase && offset < 0,
);

/**
 * Without automatic commits, allows a member to commit after a truncation or recreation, although the application has
 * not asked for it. The member lowers a stored offset that points into messages that the brokers have lost.
 */
export const memberMovesLostOffsetBack = exception(
  (history, { partition, sentMs }: Commit) => (history.rewriteOf(partition)?.atMs ?? Infinity) < sentMs,
);

/**
 * Without automatic commits, accepts any offset that a member commits during `commitOffsets()`, if the member owned no
 * partitions when the call began.
 * Limit of the measurement: such a call waits for the rebalance, and the history does not show which positions the call
 * then commits.
 */
export const commitWaitsForPartitions = exception((history, { member, sentMs }: Commit) =>
  history.of(member, 'call').some(({ id, request, atMs }) => {
    if (atMs > sentMs || request.kind !== 'commit' || Object.keys(request.positions).length > 0) return false;
    const endMs = history.of(member, 'call ended').find((end) => end.id === id)?.atMs ?? Infinity;
    return sentMs <= endMs + history.rules.slackMs;
  }),
);

/**
 * Allows a late commit not to be sent, if the member did a seek while it may have waited for another commit, and has
 * then committed a position from after that seek. The later commit wins, even with a lower offset.
 */
export const seekReplacesLateCommit = exception(
  (_history, { seeks, commits }: PartitionHistory, owner: Ownership, { fromMs, toMs }: Period) =>
    seeks.some((seek) => seek.ownership === owner && seek.atMs >= fromMs && seek.atMs <= toMs) &&
    commits.some((one) => one.member === owner.member && one.atMs >= fromMs && one.sentMs <= toMs),
);

/**
 * Extends the time for a late commit until the member's earlier calls of `commitOffsets` have ended, and while it sends
 * one commit request after another. A late commit waits behind a commit that is slow, or that is retried because a
 * coordinator refuses it during a rebalance.
 */
export const lateCommitWaitsForOthersMs = tolerance((history, { member, fromMs, toMs }: LateCommit) => {
  const pending = callsOf(history).filter(
    (one) => one.member === member && isCommit(one) && one.atMs <= fromMs,
  );
  let freeMs = Math.max(fromMs, ...pending.map(({ endMs }) => endMs));
  for (const { sentMs, atMs } of history.of(member, 'commit'))
    if (sentMs <= freeMs + CALL_LIMIT_MS) freeMs = Math.max(freeMs, atMs);
  return Math.min(freeMs, toMs) - fromMs;
});

/**
 * Allows the requests of a late commit for one commit timeout after the end of a `commitOffsets` call behind which it
 * has waited. The timeout of a commit begins only when it is its turn.
 */
export const lateCommitWaitedForCall = exception((history, { member, partition, offset, sentMs }: Commit) =>
  lateCommitsOf(history)
    .filter((late) => late.member === member && late.partition === partition && late.offset === offset)
    .some(({ fromMs }) =>
      callsOf(history).some(
        (call) =>
          call.member === member &&
          isCommit(call) &&
          call.atMs <= fromMs &&
          fromMs < call.endMs &&
          fromMs <= sentMs &&
          sentMs <= call.endMs + commitLimitMs(history.rules),
      ),
    ),
);

/**
 * Allows a late commit to be dropped if its message has outlasted the drain timeout of the rebalance or shutdown that
 * releases the partition. The next owner then repeats the message, even if it is finished before the release is complete.
 */
export const lateCommitAfterDrainTimeout = exception(
  (history, { stopMs, toMs }: Ownership, { fromMs }: LateCommit) =>
    stopMs + history.rules.drainMs - TRANSIT_MS <= fromMs && fromMs <= toMs,
);

/**
 * Allows a late commit to be delayed or to fail, up to one session timeout after a fault that can make requests fail.
 * It is a commit like any other, except that the application gets a warning instead of an error.
 */
export const lateCommitMeetsFault = exception((history, { member }: Ownership, { fromMs, toMs }: Period) =>
  hadFaultOrStall(history, member, { fromMs: fromMs - history.rules.sessionMs, toMs }, 'kafka'),
);

/**
 * Allows a late commit to be dropped if its member loses the partition before the commit's time is up, and may lose it.
 * That needs no fault of its own, as when the group's leader crashes, or the group is converted back to the classic
 * protocol. A member commits nothing after such a loss.
 */
export const lateCommitMeetsLoss = exception(
  (history, owner: Ownership, { toMs }: Period) =>
    owner.end === 'lost' && owner.toMs <= toMs && mayLosePartition(history, owner),
);

/**
 * Allows a late commit to be dropped if a truncation or recreation has removed its message. Committing that position
 * would skip the new messages that reuse those offsets.
 */
export const lateCommitOfLostMessages = exception(
  (history, { partition, offset }: LateCommit, { toMs }: Period) => {
    const rewrite = history.rewriteOf(partition);
    if (rewrite === undefined || rewrite.atMs > toMs || offset <= rewrite.endOffset) return false;
    const last = history.producedBefore(rewrite).at(-1);
    return offset <= (last?.offset ?? -1) + 1;
  },
);
