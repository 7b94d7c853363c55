import { backoff } from '../common/backoff';
import { ConnectorError, type ConnectorErrorCode } from '../common/errors';
import type { Logger } from '../common/logger';
import type { ResolvedConfig } from '../config/configTable';
import {
  COORDINATOR_LOAD_IN_PROGRESS,
  COORDINATOR_NOT_AVAILABLE,
  NOT_COORDINATOR,
} from '../kafka/protocol/errorCodes';

/** The longest pause between attempts that keep failing. */
const MAX_BACKOFF_MS = 30_000;
/** Members that join or leave need less time to settle. If messages stop for longer, the log must say why. */
const WARN_AFTER_MS = 5_000;
/**
 * The longest pause while servers are unavailable. Members continue within a second after these are available again.
 */
const MAX_OUTAGE_PAUSE_MS = 500;

/**
 * Why an attempt to join or rebalance has failed. None of these ends a connector that has joined, because each may be
 * temporary.
 *
 * - `outage`: servers are unavailable or not ready yet, and may be available again at any moment.
 * - `permanent`: only a person can correct it, so the first join rejects with this error.
 * - `contention`: the group has not settled yet.
 */
export type FailureKind = 'outage' | 'permanent' | 'contention';

/** All other codes are `contention`. */
const KINDS: { readonly [Code in ConnectorErrorCode]?: FailureKind } = {
  ZOOKEEPER_UNREACHABLE: 'outage',
  SESSION_LOST: 'outage',
  // ZooKeeper may have started without data. Brokers create the chroot when they start.
  CHROOT_MISSING: 'outage',
  BROKER_UNREACHABLE: 'outage',
  NO_AUTH: 'permanent',
  BROKER_ERROR: 'permanent',
  CONFIG_INVALID: 'permanent',
  CONSUMER_ID_IN_USE: 'permanent',
  MIGRATION_BLOCKED: 'permanent',
};

/** The broker is not the group's coordinator yet, or not any more. */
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
 * `rebalance.backoff.ms` for the first `rebalance.max.retries` attempts, then twice as long each time. During an outage,
 * it doubles from the start, but only up to half a second.
 */
export function pauseAfter(error: ConnectorError, attempt: number, config: BackoffConfig): number {
  const firstMs = config['rebalance.backoff.ms'];
  if (kindOfFailure(error) === 'outage') return backoff(attempt - 1, { firstMs, maxMs: MAX_OUTAGE_PAUSE_MS });
  const retries = Math.max(0, attempt - config['rebalance.max.retries']);
  return Math.max(firstMs, backoff(retries, { firstMs, maxMs: MAX_BACKOFF_MS }));
}

/**
 * Returns a function that gives the pause after each of a series of failures. It counts outages separately: they have many
 * attempts, after which any other failure would get the longest pause.
 */
export function growingPauses(config: BackoffConfig): (error: ConnectorError) => number {
  let outages = 0;
  let others = 0;
  return (error) => pauseAfter(error, kindOfFailure(error) === 'outage' ? ++outages : ++others, config);
}

/** Whether a healthy group has such failures, too: members join and leave, sessions end, and coordinators move. */
export function isRoutine(error: ConnectorError): boolean {
  return kindOfFailure(error) === 'contention' || error.code === 'SESSION_LOST' || isElection(error);
}

/** @param failingMs - time since the first of these failures in a row */
export function logFailure(logger: Logger, error: ConnectorError, failingMs: number): void {
  if (isRoutine(error) && failingMs < WARN_AFTER_MS)
    logger.info('a rebalance attempt failed; trying again', { error });
  else logger.warn('the rebalance keeps failing; trying again until it succeeds', { error });
}

export function asRebalanceError(cause: unknown): ConnectorError {
  if (ConnectorError.is(cause)) return cause;
  return new ConnectorError('REBALANCE_FAILED', `the rebalance failed: ${String(cause)}`, { cause });
}
