import fc from 'fast-check';

import { forEachWindow, type Message, type MessageBatch, type MessageWindow } from '../../../../lib';
import { feed } from '../support/parts';
import { pass, passUntil, useStoppedClock } from '../support/stoppedClock';
import { windowParts } from '../support/windowParts';
import { LONG_PERIOD_MS } from '../support/WindowSink';

/**
 * What happens during a window.
 *
 * - `call`: the program calls `next()`, whether or not an earlier call waits.
 * - `abandon`: the program gives up the calls that still wait, as in a race against a timer, and calls `next()` again.
 * - `return`, `end`: the program ends its reader, or the window.
 * - `tick`, `pause`: one microtask passes, or everything runs that is ready.
 * - `feed`: messages arrive.
 */
type Step = 'call' | 'abandon' | 'return' | 'end' | 'tick' | 'pause' | { feed: 0 | 1; count: number };

const step = fc.oneof(
  { weight: 12, arbitrary: fc.constantFrom<Step>('call', 'tick', 'pause') },
  { weight: 3, arbitrary: fc.record({ feed: fc.constantFrom(0, 1), count: fc.integer({ min: 1, max: 3 }) }) },
  { weight: 3, arbitrary: fc.constantFrom<Step>('abandon', 'end') },
  { weight: 1, arbitrary: fc.constant<Step>('return') },
);

useStoppedClock();

/** Plays the steps in one window. The program swallows every error, and then reads on to the window's end. */
async function play(method: 'messages' | 'batches', steps: readonly Step[]) {
  const { stream, a, b, processed } = windowParts();
  const seen = [new Set<number>(), new Set<number>()];
  const codes = new Set<string>();
  const waiting = new Set<object>();
  const state = { isOver: false, hasOverlapped: false };
  const oneWindow = new AbortController();

  async function read(window: MessageWindow): Promise<void> {
    const reader: AsyncIterator<Message | MessageBatch> = window[method]();
    async function call(): Promise<void> {
      const self = {};
      state.hasOverlapped ||= waiting.size > 0;
      waiting.add(self);
      try {
        const result = await reader.next();
        // Like p-map, the program ignores the other calls as soon as one has reported the end.
        if (!waiting.has(self) || state.isOver) return;
        if (result.done === true) state.isOver = true;
        else
          for (const one of 'messages' in result.value ? result.value.messages : [result.value])
            seen[one.partition]?.add(one.offset);
      } catch (error) {
        const { code } = error as { code: string };
        codes.add(code);
        state.isOver ||= code !== 'STREAM_BUSY';
      } finally {
        waiting.delete(self);
      }
    }

    for (const one of steps) {
      if (typeof one === 'object') feed(one.feed === 0 ? a : b, one.count);
      else if (one === 'call') void call();
      else if (one === 'return') void reader.return?.();
      else if (one === 'end') window.end();
      else await (one === 'tick' ? Promise.resolve() : pass());
      if (one !== 'abandon') continue;
      state.hasOverlapped ||= waiting.size > 0;
      waiting.clear();
      void call();
    }
    oneWindow.abort();
    await pass();
    while (!state.isOver) await call();
  }

  feed(a, 2);
  const loop = forEachWindow(stream, read, { periodMs: LONG_PERIOD_MS, signal: oneWindow.signal });
  const hasFailed = await passUntil(loop.then(() => false).catch(() => true));
  return { seen, processed: processed(), hasFailed, isRefused: codes.has('STREAM_BUSY'), ...state };
}

it.each(['messages', 'batches'] as const)(
  'window.%s() commits only what the program has seen, however its calls overlap',
  async (method) => {
    const counts = { refused: 0, committed: 0 };
    const property = fc.asyncProperty(fc.array(step, { maxLength: 14, size: 'max' }), async (steps) => {
      const { seen, processed, hasFailed, isRefused, hasOverlapped } = await play(method, steps);
      const committed = processed.map((next) => Array.from({ length: next ?? 0 }, (_, offset) => offset));
      const read = seen.map((offsets) => [...offsets].sort((x, y) => x - y));
      expect(committed).toEqual(hasFailed ? [[], []] : read);
      // A refusal must fail the window, and an orderly reader must not.
      const mayFail = hasOverlapped || steps.includes('return');
      expect(hasFailed ? mayFail : !isRefused).toBe(true);
      counts.refused += Number(isRefused);
      counts.committed += Number(!hasFailed);
    });
    await fc.assert(property, { seed: 1, numRuns: 500 });
    expect(Math.min(counts.refused, counts.committed)).toBeGreaterThan(50);
  },
);
