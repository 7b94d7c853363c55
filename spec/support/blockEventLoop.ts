import { setImmediate as nextTurn } from 'node:timers/promises';

/** Blocks the event loop for `ms` milliseconds, like synchronous work, but without using the processor. */
export function blockEventLoop(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

/** Blocks the event loop for `blockMs` on every turn until `work` settles, and then returns the result of `work`. */
export async function amidBlocks<T>(blockMs: number, work: Promise<T>): Promise<T> {
  const state = { isPending: true };
  const ended = (): void => void (state.isPending = false);
  work.then(ended, ended);
  await nextTurn();
  while (state.isPending) {
    blockEventLoop(blockMs);
    await nextTurn();
  }
  return work;
}
