import { MAX_INT } from '../../../common/delay';
import type { ResolvedConfig } from '../../../config/configTable';

/** The minimum rebalance timeout. A member needs at least this long to learn of a rebalance and rejoin. */
const MIN_REBALANCE_TIMEOUT_MS = 1_000;

/** Returns the rebalance timeout: how long the coordinator should wait for this member during a rebalance. */
export function rebalanceTimeoutOf(config: ResolvedConfig): number {
  return Math.max(config['max.poll.interval.ms'], MIN_REBALANCE_TIMEOUT_MS);
}

/**
 * Returns the rebalance timeout of the classic protocol, which outlasts the session. The end of a rebalance renews the
 * session of a static member, even of one that has stopped. If that member still claims partitions that a cooperative
 * leader wants to move, the next rebalance follows at once, and the member would never expire.
 */
export function classicRebalanceTimeoutOf(config: ResolvedConfig): number {
  // The margin covers a member whose last heartbeat arrived after the rebalance had begun.
  const outlastingMs = config['session.timeout.ms'] + 2 * config['heartbeat.interval.ms'];
  return Math.max(rebalanceTimeoutOf(config), Math.min(outlastingMs, MAX_INT));
}
