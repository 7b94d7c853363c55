import { getEventListeners } from 'node:events';

import { untilAborted, untilAnyAborted } from '../../../lib/common/signals';

const LATE = new Error('late');
const never = (): Promise<never> => new Promise(() => undefined);

describe('untilAborted', () => {
  it('settles like the given promise, and removes its listener', async () => {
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
