import { backoff } from '../../common/backoff';
import { Deadline } from '../../common/Deadline';
import { delay } from '../../common/delay';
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
  limitMs: number,
  round: Round<T>,
): Promise<T> {
  const repeated = new LogDeduplicator(setup.logger);
  const { logger } = repeated;
  const deadline = new Deadline(limitMs);
  const isOver = (): boolean => deadline.isOver;
  for (let rounds = 0; ; rounds += 1) {
    repeated.beginRound();
    try {
      const result = await withCluster({ ...setup, logger }, (access) => round(access, isOver));
      if (typeof result !== 'string') return result;
      repeated.endRound();
      progressOf(setup, `waiting for ${result}`, 0);
    } catch (error) {
      if (setup.signal.aborted || !ConnectorError.is(error) || !mayPass(error) || isOver()) throw error;
      logger.warn('an attempt has failed; trying again', { error });
    }
    await delay(Math.min(backoff(rounds, BACKOFF), deadline.leftMs), setup.signal);
  }
}

/** Whether an error may end without anybody's help. */
export function mayPass(error: ConnectorError): boolean {
  return isElection(error) || (kindOfFailure(error) !== 'permanent' && error.code !== 'GROUP_NOT_FOUND');
}
