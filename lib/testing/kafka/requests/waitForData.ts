// Not the global timers: a test that fakes those must not stop the brokers.
import { clearTimeout, setTimeout } from 'node:timers';

import type { PartitionState } from '../cluster/KafkaState';

/**
 * Resolves when `isEnough` returns true, after `maxWaitMs`, or when nobody waits for the response any more. `isEnough` is
 * called after appends to the partitions and after changes of their leaders.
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
    // One request can append to many partitions: they are checked once, after all of its appends.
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
