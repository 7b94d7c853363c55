import { ActiveStreams, type PolledStream } from '../../../../../lib/group/coordinator/shared/ActiveStreams';
import { waitFor } from '../../../../support/waitFor';

type Changing = { -readonly [K in keyof PolledStream]: PolledStream[K] };

const streamOf = (threadId: string, isWaiting: boolean): Changing => ({
  threadId,
  topic: 't',
  pollCount: 0,
  isWaiting,
  isWithheld: false,
  setLeftOut: () => undefined,
});

describe('a stream', () => {
  it('is silent after max.poll.interval.ms without a request, and active again with the next one', async () => {
    const [read, left] = [streamOf('a-0', true), streamOf('a-1', false)];
    const ending = new AbortController();
    let changes = 0;
    const streams = new ActiveStreams({
      streams: () => [read, left],
      limitMs: 100,
      onChange: () => (changes += 1),
    });
    expect(streams.isActive('t', 'a-1')).toBe(true);
    const watching = streams.watch(ending.signal);
    await waitFor(() => changes === 1, { description: 'the silence of a stream' });
    expect([streams.isActive('t', 'a-0'), streams.isActive('t', 'a-1')]).toEqual([true, false]);
    expect(streams.areAllSilent).toBe(false);
    left.isWaiting = true;
    await waitFor(() => changes === 2, { description: 'the next request' });
    expect(streams.isActive('t', 'a-1')).toBe(true);
    [read.isWaiting, left.isWaiting] = [false, false];
    await waitFor(() => streams.areAllSilent, { description: 'the silence of both' });
    ending.abort();
    await watching;
  });

  it('has all of max.poll.interval.ms for a message that it has waited for', async () => {
    jest.useFakeTimers();
    const stream = streamOf('a-0', true);
    const ending = new AbortController();
    try {
      const streams = new ActiveStreams({
        streams: () => [stream],
        limitMs: 1000,
        onChange: () => undefined,
      });
      void streams.watch(ending.signal);
      await jest.advanceTimersByTimeAsync(190);
      stream.isWaiting = false;
      await jest.advanceTimersByTimeAsync(999);
      expect(streams.areAllSilent).toBe(false);
      await jest.advanceTimersByTimeAsync(101);
      expect(streams.areAllSilent).toBe(true);
    } finally {
      ending.abort();
      jest.useRealTimers();
    }
  });
});
