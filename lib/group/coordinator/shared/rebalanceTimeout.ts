import type { ResolvedConfig } from '../../../config/configTable';

/** A member could not learn of a rebalance and join it in less time. */
const MIN_REBALANCE_TIMEOUT_MS = 1_000;

/** How long the coordinator is asked to wait for this member in a rebalance. */
export function rebalanceTimeoutOf(config: ResolvedConfig): number {
  return Math.max(config['max.poll.interval.ms'], MIN_REBALANCE_TIMEOUT_MS);
}
