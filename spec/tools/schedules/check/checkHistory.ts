import {
  lastOwnerCommits,
  offsetsNeverGoBack,
  onlyOwnersCommit,
  onlyProcessedIsCommitted,
} from './commitRules';
import { inOrder, nothingIsLostOrRepeated, oneReaderAtATime } from './deliveryRules';
import type { History } from './History';
import { claimsAreRolledBack, cleanProcesses, shutdownInTime } from './memberRules';
import { partitionHistories } from './partitionHistories';
import { settles } from './settles';
import type { Violation } from './Violation';

const GROUP_RULES = [settles, claimsAreRolledBack, shutdownInTime, cleanProcesses];
const PARTITION_RULES = [
  oneReaderAtATime,
  inOrder,
  nothingIsLostOrRepeated,
  lastOwnerCommits,
  onlyOwnersCommit,
  onlyProcessedIsCommitted,
  offsetsNeverGoBack,
];

/** The first violation of each rule, in the order of time. Later ones usually follow from these. */
export function checkHistory(history: History): Violation[] {
  const partitions = partitionHistories(history);
  const all = [
    ...GROUP_RULES.flatMap((check) => [...check(history, partitions)]),
    ...PARTITION_RULES.flatMap((check) => partitions.flatMap((partition) => [...check(history, partition)])),
  ].sort((a, b) => a.atMs - b.atMs);
  return all.filter((one) => one === all.find(({ rule }) => rule === one.rule));
}
