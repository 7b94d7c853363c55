import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

export async function collectGarbage(): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  // V8 keeps a WeakRef's target until the end of the job that created or read it.
  for (let round = 0; round < 3; round++) {
    await nextTurn();
    collect();
  }
  await nextTurn();
}
