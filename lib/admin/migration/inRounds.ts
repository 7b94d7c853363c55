import { backoff } from '../../common/backoff';
import { Deadline, retry } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { LogDeduplicator } from '../../common/LogDeduplicator';
import { isElection, kindOfFailure } from '../../group/attemptFailures';
import { progressOf, withCluster, type AdminSetup, type ClusterAccess } from '../cluster/ClusterAccess';

const BACKOFF = { firstMs: 50, maxMs: 1_000 };

/**
 * One attempt of a command. It returns the result, or a string that says what it is waiting for. Once `isOver()` is
 * true, it must return a result or reject.
 */
type Round<T> = (access: ClusterAccess, isOver: () => boolean) => Promise<T | string>;

/**
 * Calls `round` repeatedly until it returns a result rather than a string. Each attempt has its own connections and
 * timeout, so the retries continue through an outage. An attempt's error is rethrown only if a retry cannot fix it, or
 * if the deadline has passed.
 */
export async function inRounds<T extends object>(
  setup: AdminSetup,
  deadline: Deadline,
  round: Round<T>,
): Promise<T> {
  const repeated = new LogDeduplicator(setup.logger);
  const { logger } = repeated;
  const isOver = (): boolean => deadline.isOver;
  let { onProgress } = setup;
  const attempt = async (): Promise<T | null> => {
    repeated.beginRound();
    try {
      const result = await withCluster({ ...setup, logger, onProgress }, (access) => round(access, isOver));
      if (typeof result !== 'string') return result;
      repeated.endRound();
      showWaiting(setup, result);
      // Report progress only for the first attempt. From now on, the user sees what the command is waiting for, and
      // further progress reports would overwrite that message.
      onProgress = (): void => undefined;
    } catch (error) {
      if (setup.signal.aborted || !ConnectorError.is(error) || !isTransient(error) || isOver()) throw error;
      logger.warn('an attempt has failed; trying again', { error });
    }
    return null;
  };
  // The cast is safe: a final attempt runs at the deadline, and it either returns a result or throws.
  return (await retry(new Deadline(Infinity, setup.signal), attempt, {
    pauseMs: (result, rounds) =>
      result === null ? Math.min(backoff(rounds, BACKOFF), deadline.leftMs) : null,
  })) as T;
}

export function showWaiting(setup: AdminSetup, what: string): void {
  progressOf(setup, `waiting for ${what}`, 0);
}

/** True if the error may be transient, so that a retry can succeed. */
export function isTransient(error: ConnectorError): boolean {
  const isMistyped = error.code === 'GROUP_NOT_FOUND' || error.code === 'CHROOT_MISSING';
  return isElection(error) || (kindOfFailure(error) !== 'permanent' && !isMistyped);
}
