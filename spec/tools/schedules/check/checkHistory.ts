import {
  commitsAreStored,
  delaysHold,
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
import { forgottenMs, offsetsLast } from './expiryRules';
import type { History } from './History';
import { concurrencyHolds, retriesAreCounted, untilHolds } from './loopRules';
import { cleanProcesses, eventLoopsTurn, lookUpsAreShared, shutdownInTime } from './memberRules';
import { endsAtTheLastGoal, nothingIsCalledOff } from './migrationRules';
import { partitionHistories, type PartitionHistory } from './partitionHistories';
import { loopsEndAfterTheirCommit, removalsEnd } from './removalRules';
import { callsSucceed } from './rejectionRules';
import { nothingIsReplayed } from './replayRules';
import { checkScene } from './sceneRules';
import { partitionsTakeTurns } from './turnRules';
import { RewrittenLog } from './RewrittenLog';
import { seeksTakeEffect } from './seekRules';
import { settles } from './settles';
import { nothingIsSkipped } from './skipRules';
import { nothingStayingIsGivenUp, nothingStayingPauses } from './stayRules';
import type { Violation } from './Violation';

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
const OWNER_RULES = [
  oneReaderAtATime,
  onlyOwnersCommit,
  joinsTellWhatIsOwned,
  heartbeatsTellWhatIsOwned,
  nothingStayingIsGivenUp,
  nothingElseIsCommitted,
  pausesHold,
  untilHolds,
  seeksTakeEffect,
  offsetsLast,
  nothingIsReplayed,
];
const OFFSET_RULES = [
  inOrder,
  nothingIsLostOrRepeated,
  lastOwnerCommits,
  loopsEndAfterTheirCommit,
  onlyProcessedIsCommitted,
  offsetsNeverGoBack,
];

/** The first violation of each rule, in the order of time. Later ones usually follow from these. */
export function checkHistory(history: History): Violation[] {
  const partitions = partitionHistories(history);
  const all = [
    ...GROUP_RULES.flatMap((check) => [...check(history, partitions)]),
    ...partitions.flatMap((partition) => [...checkPartition(history, partition)]),
  ].sort((a, b) => a.atMs - b.atMs);
  return all.filter((one) => one === all.find(({ rule }) => rule === one.rule));
}

function* checkPartition(history: History, partition: PartitionHistory): Iterable<Violation> {
  for (const check of OWNER_RULES) yield* check(history, partition);
  const untilMs = forgottenMs(history, partition);
  yield* [...checkOffsets(history, partition)].filter(({ atMs }) => untilMs === Infinity || atMs < untilMs);
}

function* checkOffsets(history: History, partition: PartitionHistory): Iterable<Violation> {
  const rewrite = history.all('rewritten').find((one) => one.partition === partition.name);
  const log = rewrite && new RewrittenLog(history, partition, rewrite);
  yield* nothingIsSkipped(history, partition, log);
  if (log?.mayRepeat === true) {
    yield* log.nothingElseIsLost();
    return;
  }
  if (log !== undefined) yield* log.noOldOffsetIsWrittenBack();
  const remaining = log?.remaining ?? partition;
  for (const check of OFFSET_RULES) yield* check(history, remaining);
}
