// Import the timers instead of using the globals, so that the brokers keep running when a test installs fake timers.
import { clearTimeout, setTimeout } from 'node:timers';

import type { PartitionState } from '../cluster/KafkaState';

/**
 * Implements the long poll of a Fetch request. Resolves when `isEnough` returns true, when `maxWaitMs` has passed, or
 * when the signal is aborted. `isEnough` is re-evaluated after each append to one of the partitions and after each
 * leader change.
 */
export function waitForData(
  partitions: readonly PartitionState[],
  maxWaitMs: number,
  signal: AbortSignal,
  isEnough: () => boolean,
): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve, reject) => {
    let isCheckPlanned = false;
    let isOver = false;
    const end = (): void => {
      isOver = true;
      clearTimeout(timer);
      signal.removeEventListener('abort', finish);
      for (const unsubscribe of unsubscribes) unsubscribe();
    };
    const finish = (): void => {
      end();
      resolve();
    };
    const check = (): void => {
      isCheckPlanned = false;
      if (isOver) return;
      try {
        if (isEnough()) finish();
      } catch (error) {
        end();
        reject(error);
      }
    };
    // One Produce request can append to many partitions. Defer the check to a microtask, so that it runs once after all
    // those appends.
    const planCheck = (): void => {
      if (isCheckPlanned) return;
      isCheckPlanned = true;
      void Promise.resolve().then(check);
    };
    const timer = setTimeout(finish, maxWaitMs);
    signal.addEventListener('abort', finish);
    const unsubscribes = partitions.flatMap((one) => [
      one.log.onAppend(planCheck),
      one.onLeaderChange(planCheck),
    ]);
  });
}
