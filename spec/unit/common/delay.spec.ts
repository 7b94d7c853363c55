import { getEventListeners } from 'node:events';

import { delay } from '../../../lib/common/delay';

describe('delay', () => {
  it('resolves after its time and removes its listener', async () => {
    const { signal } = new AbortController();
    const startedMs = performance.now();
    await delay(15, signal);
    expect(performance.now() - startedMs).toBeGreaterThanOrEqual(13);
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('resolves at once when the signal is aborted, before or during the delay', async () => {
    const controller = new AbortController();
    const waiting = delay(60_000, controller.signal);
    controller.abort();
    await waiting;
    await delay(60_000, controller.signal);
    expect(getEventListeners(controller.signal, 'abort')).toHaveLength(0);
  });
});
