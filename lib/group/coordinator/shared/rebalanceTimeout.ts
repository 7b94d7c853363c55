import type { ResolvedConfig } from '../../../config/configTable';

/** The minimum rebalance timeout. A member needs at least this long to learn of a rebalance and rejoin. */
const MIN_REBALANCE_TIMEOUT_MS = 1_000;

/** Returns the rebalance timeout: how long the coordinator should wait for this member during a rebalance. */
export function rebalanceTimeoutOf(config: ResolvedConfig): number {
  return Math.max(config['max.poll.interval.ms'], MIN_REBALANCE_TIMEOUT_MS);
}
