import {
  commitsAreStored,
  delaysHold,
  lateCommitsFollow,
  noCallHoldsUpARebalance,
  nothingElseIsCommitted,
  pausesHold,
} from './callRules';
import { failedClaims, heartbeatsTellWhatIsOwned, joinsTellWhatIsOwned } from './claimRules';
import {
  lastOwnerCommits,
  offsetsNeverGoBack,
  onlyOwnersCommit,
  onlyProcessedIsCommitted,
} from './commitRules';
import { inOrder, nothingIsLostOrRepeated, oneReaderAtATime } from './deliveryRules';
import {
  lateMarkDiscardsNewOffsets,
  mayMisreadLog,
  newOwnerNoticesRecreationLate,
  offsetsHaveExpired,
  retryStoredTruncatedOffset,
} from './exceptions';
import { offsetsLast } from './expiryRules';
import type { History } from './History';
import { leavingTwiceIsReported, leftMessagesComeAgain } from './leftRules';
import { concurrencyHolds, drainsGiveNothingUp, retriesAreCounted } from './loopRules';
import {
  cleanProcesses,
  eventLoopsTurn,
  listenerIsCalled,
  lookUpsAreShared,
  shutdownInTime,
} from './memberRules';
import { endsAtTheLastGoal, nothingIsCalledOff } from './migrationRules';
import { partitionHistories } from './partitionHistories';
import type { PartitionHistory } from './PartitionHistory';
import { loopsEndAfterTheirCommit, removalsEnd } from './removalRules';
import { callsSucceed } from './rejectionRules';
import { nothingIsReplayed } from './replayRules';
import { noOldOffsetIsWrittenBack, nothingElseIsLost } from './rewriteRules';
import { checkScene } from './sceneRules';
import { partitionsTakeTurns } from './turnRules';
import { RewrittenLog } from './RewrittenLog';
import { seeksTakeEffect } from './seekRules';
import { settles } from './settles';
import { nothingIsSkipped } from './skipRules';
import { nothingStayingIsGivenUp, nothingStayingPauses } from './stayRules';
import {
  untilHolds,
  untilNoticesMissingTopics,
  untilRejectsOnlyAtShutdown,
  untilWaitsForCrashedOwner,
} from './untilRules';
import type { Violation } from './Violation';
import { windowsAreAllOrNothing, windowsEndInTime } from './windowRules';

const GROUP_RULES = [
  settles,
  nothingIsCalledOff,
  endsAtTheLastGoal,
  failedClaims,
  nothingStayingPauses,
  removalsEnd,
  partitionsTakeTurns,
  concurrencyHolds,
  retriesAreCounted,
  leftMessagesComeAgain,
  leavingTwiceIsReported,
  untilNoticesMissingTopics,
  untilRejectsOnlyAtShutdown,
  windowsEndInTime,
  windowsAreAllOrNothing,
  callsSucceed,
  commitsAreStored,
  delaysHold,
  noCallHoldsUpARebalance,
  shutdownInTime,
  cleanProcesses,
  eventLoopsTurn,
  lookUpsAreShared,
  checkScene,
];
/**
 * These rules run once per partition. They get the partition's full history, even if its log was truncated or
 * recreated.
 */
const OWNER_RULES = [
  oneReaderAtATime,
  onlyOwnersCommit,
  joinsTellWhatIsOwned,
  heartbeatsTellWhatIsOwned,
  nothingStayingIsGivenUp,
  nothingElseIsCommitted,
  lateCommitsFollow,
  listenerIsCalled,
  pausesHold,
  drainsGiveNothingUp,
  untilHolds,
  untilWaitsForCrashedOwner,
  seeksTakeEffect,
  offsetsLast,
  nothingIsReplayed,
];
/**
 * These rules assume that no offset is ever reused. If a partition's log was truncated or recreated, they get the
 * partition's history without the removed messages.
 */
const OFFSET_RULES = [
  inOrder,
  nothingIsLostOrRepeated,
  lastOwnerCommits,
  loopsEndAfterTheirCommit,
  onlyProcessedIsCommitted,
  offsetsNeverGoBack,
];

/** Runs one rule, or a few related rules, and returns the violations. */
export type Check = () => Iterable<Violation>;

/**
 * Returns the first violation of each rule, in chronological order. Later violations of a rule are left out, because
 * they are usually consequences of the first.
 */
export function checkHistory(history: History): Violation[] {
  const all = checksOf(history)
    .flatMap((check) => [...check()])
    .sort((a, b) => a.atMs - b.atMs);
  return all.filter((one) => one === all.find(({ rule }) => rule === one.rule));
}

/** Splits the checker's work into small checks, so that `countExceptions` can rerun only the checks that it needs. */
export function checksOf(history: History): Check[] {
  const partitions = partitionHistories(history);
  return [
    ...GROUP_RULES.map((rule) => () => rule(history, partitions)),
    ...partitions.flatMap((partition) => [
      ...OWNER_RULES.map((rule) => () => rule(history, partition)),
      ...offsetChecksOf(history, partition).map(
        (check) => () =>
          [...check()].filter(
            (violation) =>
              !offsetsHaveExpired(history, partition, violation) &&
              !lateMarkDiscardsNewOffsets(history, partition, violation),
          ),
      ),
    ]),
  ];
}

function offsetChecksOf(history: History, partition: PartitionHistory): Check[] {
  const rewrite = history.rewriteOf(partition.name);
  if (rewrite !== undefined)
    return [() => checkRewrittenLog(history, new RewrittenLog(history, partition, rewrite))];
  return [nothingIsSkipped, ...OFFSET_RULES].map((rule) => () => rule(history, partition));
}

function* checkRewrittenLog(history: History, log: RewrittenLog): Iterable<Violation> {
  yield* nothingIsSkipped(history, log.partition, log);
  if (mayMisreadLog(history, log)) {
    yield* nothingElseIsLost(history, log);
    return;
  }
  yield* noOldOffsetIsWrittenBack(log);
  const remaining = log.remaining();
  for (const rule of OFFSET_RULES)
    yield* [...rule(history, remaining)].filter(
      (one) =>
        !newOwnerNoticesRecreationLate(history, log, one) && !retryStoredTruncatedOffset(history, log, one),
    );
}
