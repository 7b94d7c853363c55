import { getEventListeners } from 'node:events';

import { untilAborted, untilAnyAborted, withinTime } from '../../../lib/common/withinTime';
import { leavesNothing } from '../kafka/support/leavesNothing';

const LATE = new Error('late');
const never = (): Promise<never> => new Promise(() => undefined);
const limit = (limitMs: number, signal = new AbortController().signal) => ({
  limitMs,
  signal,
  late: () => LATE,
});

describe('withinTime', () => {
  it('returns the result of the work, or its error', async () => {
    await leavesNothing(async () => {
      const failure = new TypeError('of the work');
      await expect(withinTime(limit(60_000), () => Promise.resolve(5))).resolves.toBe(5);
      await expect(withinTime(limit(60_000), () => Promise.reject(failure))).rejects.toBe(failure);
    });
  });

  it('rejects when the time is over, and aborts the signal of the work', async () => {
    let told: AbortSignal | undefined;
    const work = (signal: AbortSignal): Promise<never> => {
      told = signal;
      return never();
    };
    await expect(withinTime(limit(5), work)).rejects.toBe(LATE);
    expect(told?.aborted).toBe(true);
  });

  it('rejects with the reason of the signal, and does not start if it is already aborted', async () => {
    await leavesNothing(async () => {
      const ending = new AbortController();
      const reason = new Error('ended');
      const work = jest.fn(never);
      const running = withinTime(limit(60_000, ending.signal), work);
      ending.abort(reason);
      await expect(running).rejects.toBe(reason);
      await expect(withinTime(limit(60_000, ending.signal), work)).rejects.toBe(reason);
      expect(work).toHaveBeenCalledTimes(1);
    });
  });
});

describe('untilAborted', () => {
  it('settles like the result, and removes its listener', async () => {
    const { signal } = new AbortController();
    await expect(untilAborted(Promise.resolve(5), signal)).resolves.toBe(5);
    await expect(untilAborted(Promise.reject(LATE), signal)).rejects.toBe(LATE);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('rejects with the reason of the signal, whether it is aborted before or during the wait', async () => {
    const ending = new AbortController();
    const waiting = untilAborted(never(), ending.signal);
    ending.abort(LATE);
    await expect(waiting).rejects.toBe(LATE);
    await expect(untilAborted(Promise.resolve(5), ending.signal)).rejects.toBe(LATE);
  });
});

describe('untilAnyAborted', () => {
  it.each([0, 1])('aborts the work with signal %d, before or during the work', async (which) => {
    const endings = [new AbortController(), new AbortController()];
    const signals = endings.map(({ signal }) => signal);
    const during = await untilAnyAborted(signals, (signal) => {
      const before = signal.aborted;
      endings[which]?.abort('reason');
      return Promise.resolve([before, signal.aborted, signal.reason]);
    });
    expect(during).toEqual([false, true, 'reason']);
    await expect(untilAnyAborted(signals, ({ aborted }) => Promise.resolve(aborted))).resolves.toBe(true);
  });

  it('removes its listeners after the work', async () => {
    const ending = new AbortController();
    const signal = await untilAnyAborted([ending.signal], (given) => Promise.resolve(given));
    ending.abort();
    expect(signal.aborted).toBe(false);
  });
});
