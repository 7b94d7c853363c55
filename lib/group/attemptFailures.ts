import { backoff } from '../common/backoff';
import { ConnectorError, type ConnectorErrorCode } from '../common/errors';
import type { ResolvedConfig } from '../config/configTable';
import { shortestDrain } from '../consumption/DrainTimeout';
import {
  COORDINATOR_LOAD_IN_PROGRESS,
  COORDINATOR_NOT_AVAILABLE,
  NOT_COORDINATOR,
} from '../kafka/protocol/errorCodes';

/** The maximum backoff between failed rebalance attempts, unless `rebalance.backoff.ms` is higher. */
const MAX_BACKOFF_MS = 30_000;
/**
 * After rebalance attempts have been failing for this long beyond `orderlyWaitMs`, even routine failures are logged as
 * warnings. A healthy group finishes its rebalance sooner, and users need to know why no messages arrive.
 */
const WARN_AFTER_MS = 5_000;
/**
 * The maximum backoff while the servers are unavailable. It is short so that members resume within a second of
 * recovery.
 */
const MAX_OUTAGE_PAUSE_MS = 500;

/**
 * The kind of error that made a join or rebalance attempt fail. Once a connector has joined, it retries after all three
 * kinds.
 *
 * - `outage`: the servers are unavailable or not ready yet, and may recover at any moment.
 * - `permanent`: an operator has to fix the cause, so the initial join rejects with this error.
 * - `contention`: the group is still changing, for example because a partition has not been released yet.
 */
export type FailureKind = 'outage' | 'permanent' | 'contention';

/** The failure kind of each error code. Codes that are not listed count as `contention`. */
const KINDS: { readonly [Code in ConnectorErrorCode]?: FailureKind } = {
  ZOOKEEPER_UNREACHABLE: 'outage',
  SESSION_LOST: 'outage',
  // A missing chroot can be temporary: ZooKeeper may have started without data, and brokers create the chroot on
  // startup.
  CHROOT_MISSING: 'outage',
  BROKER_UNREACHABLE: 'outage',
  NO_AUTH: 'permanent',
  BROKER_ERROR: 'permanent',
  CONFIG_INVALID: 'permanent',
  CONSUMER_ID_IN_USE: 'permanent',
  MIGRATION_BLOCKED: 'permanent',
};

/** The error codes that occur while a group's coordinator is moving to another broker. */
const ELECTION_CODES: readonly unknown[] = [
  COORDINATOR_LOAD_IN_PROGRESS,
  COORDINATOR_NOT_AVAILABLE,
  NOT_COORDINATOR,
];

export function isElection({ context }: ConnectorError): boolean {
  return ELECTION_CODES.includes(context.brokerCode);
}

export function kindOfFailure({ code }: ConnectorError): FailureKind {
  return KINDS[code] ?? 'contention';
}

type BackoffConfig = Pick<ResolvedConfig, 'rebalance.backoff.ms' | 'rebalance.max.retries'>;

/**
 * Returns the backoff after a failed attempt. It is `rebalance.backoff.ms` for the first `rebalance.max.retries`
 * attempts, and then doubles each time. During an outage, it doubles from the first attempt on, but only up to half a
 * second.
 */
export function pauseAfter(error: ConnectorError, attempt: number, config: BackoffConfig): number {
  const firstMs = config['rebalance.backoff.ms'];
  if (kindOfFailure(error) === 'outage') return backoff(attempt - 1, { firstMs, maxMs: MAX_OUTAGE_PAUSE_MS });
  const retries = Math.max(0, attempt - config['rebalance.max.retries']);
  return Math.max(firstMs, backoff(retries, { firstMs, maxMs: MAX_BACKOFF_MS }));
}

/**
 * Returns a function that computes the backoff after each of several consecutive failed attempts. The function counts
 * server outages separately from other failures. An outage causes many quick retries, so with a single count, the first
 * ordinary failure after an outage would get the maximum backoff.
 */
export function growingPauses(config: BackoffConfig): (error: ConnectorError) => number {
  let outages = 0;
  let others = 0;
  return (error) => pauseAfter(error, kindOfFailure(error) === 'outage' ? ++outages : ++others, config);
}

/**
 * Returns true for failures that also occur in a healthy group, when members join or leave, a session ends, or the
 * coordinator moves.
 */
export function isRoutine(error: ConnectorError): boolean {
  return kindOfFailure(error) === 'contention' || error.code === 'SESSION_LOST' || isElection(error);
}

/**
 * The kind of member whose owner node has blocked a claim in a ZooKeeper group. Only one that has announced itself may
 * drain for long. A migration's lock counts as foreign.
 */
export type BlockingOwner = 'announced' | 'foreign';

type DrainConfig = Pick<ResolvedConfig, 'rebalance.drain.timeout.ms'>;

/**
 * Returns how long a rebalance or migration may wait for the slowest member's work before its time counts towards any
 * warning. In a ZooKeeper group, the attempts of the other members fail meanwhile, because the partitions are still owned.
 *
 * @param error - why the last attempt has failed, if it has
 */
export function orderlyWaitMs(error: ConnectorError | null, config: DrainConfig): number {
  return error === null || kindOfFailure(error) === 'contention' ? config['rebalance.drain.timeout.ms'] : 0;
}

/**
 * Returns true while a failure is routine, and recent enough for a healthy group.
 *
 * @param failingMs - how long the attempts have been failing
 * @param owner - what has blocked the last attempt, if that is known
 */
export function isOrderly(
  error: ConnectorError,
  failingMs: number,
  owner: BlockingOwner | null,
  config: ResolvedConfig,
): boolean {
  const waitMs = owner === 'foreign' ? shortestDrain(config).ms : orderlyWaitMs(error, config);
  return isRoutine(error) && failingMs < waitMs + WARN_AFTER_MS;
}

export function asRebalanceError(cause: unknown): ConnectorError {
  if (ConnectorError.is(cause)) return cause;
  return new ConnectorError('REBALANCE_FAILED', `the rebalance failed: ${String(cause)}`, { cause });
}
