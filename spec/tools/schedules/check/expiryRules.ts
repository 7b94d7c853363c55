/** Checks that owners commit their offsets again often enough to keep them from expiring in Kafka. */
import { REFRESH_MS, RETENTION_MS } from '../plan/Schedule';
import {
  expiredOffsetIsNotInUse,
  migrationKeepsOffsetsInZookeeper,
  refreshFailsDuringFault,
  refreshWaitsAfterUncommittedMessages,
  refreshWaitsWhileMessagesArrive,
  refreshWaitsWithoutGroup,
} from './exceptions';
import type { EntryOf, History } from './History';
import { stoppedMs, type Ownership, type PartitionHistory } from './PartitionHistory';
import type { Violation } from './Violation';

/**
 * An owner must commit an idle partition's offset again within this time. The limit spans three refresh intervals,
 * because a rebalance can make the owner miss a refresh.
 */
const REFRESH_LIMIT_MS = 3 * REFRESH_MS;

export function* offsetsLast(history: History, { name, ownerships }: PartitionHistory): Iterable<Violation> {
  for (const expired of history.all('offset expired').filter(({ partition }) => partition === name)) {
    const { atMs } = expired;
    const owner = ownerships.findLast((one) => hadToRefresh(history, one, expired));
    if (owner === undefined) continue;
    const when = owner.toMs >= atMs ? 'while' : `${Math.floor(atMs - owner.toMs)} ms after`;
    yield {
      rule: 'offsets last',
      atMs,
      text: `the offset of ${name} expired ${when} ${owner.member} owned it`,
    };
  }
}

/** Whether `owner` held the partition long enough, and recently enough, to have kept the offset from expiring. */
function hadToRefresh(history: History, owner: Ownership, expired: EntryOf<'offset expired'>): boolean {
  const toMs = Math.min(stoppedMs(owner), expired.atMs);
  const period = { fromMs: toMs - REFRESH_LIMIT_MS, toMs };
  if (period.fromMs < Math.max(owner.fromMs, expired.atMs - RETENTION_MS)) return false;
  return !(
    expiredOffsetIsNotInUse(history, owner) ||
    migrationKeepsOffsetsInZookeeper(history, owner, period) ||
    refreshWaitsWhileMessagesArrive(history, owner, period) ||
    refreshWaitsAfterUncommittedMessages(history, owner, period, expired.offset) ||
    refreshWaitsWithoutGroup(history, owner, period) ||
    refreshFailsDuringFault(history, owner, period)
  );
}
