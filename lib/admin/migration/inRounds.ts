import { backoff } from '../../common/backoff';
import { Deadline, retry } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { LogDeduplicator } from '../../common/LogDeduplicator';
import { isElection, kindOfFailure } from '../../group/attemptFailures';
import { progressOf, withCluster, type AdminSetup, type ClusterAccess } from '../cluster/ClusterAccess';

const BACKOFF = { firstMs: 50, maxMs: 1_000 };

/** Returns the result, or what it is waiting for. When the time is over, it must return the result or reject. */
type Round<T> = (access: ClusterAccess, isOver: () => boolean) => Promise<T | string>;

/**
 * Repeats a round until it has a result. Each one has its own connections and its own time limit, so the wait outlasts any
 * outage. An error ends it only if a person has to act, or the time is over.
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
      // The steps of the next round would hide what the command is waiting for.
      onProgress = (): void => undefined;
    } catch (error) {
      if (setup.signal.aborted || !ConnectorError.is(error) || !mayPass(error) || isOver()) throw error;
      logger.warn('an attempt has failed; trying again', { error });
    }
    return null;
  };
  // One more round runs at the deadline, and it has a result.
  return (await retry(new Deadline(Infinity, setup.signal), attempt, {
    pauseMs: (result, rounds) =>
      result === null ? Math.min(backoff(rounds, BACKOFF), deadline.leftMs) : null,
  })) as T;
}

export function showWaiting(setup: AdminSetup, what: string): void {
  progressOf(setup, `waiting for ${what}`, 0);
}

/** Whether an error may end without anybody's help. */
export function mayPass(error: ConnectorError): boolean {
  const isMistyped = error.code === 'GROUP_NOT_FOUND' || error.code === 'CHROOT_MISSING';
  return isElection(error) || (kindOfFailure(error) !== 'permanent' && !isMistyped);
}
