import { TopicIdentity } from '../../../lib/cluster/TopicIdentity';
import { FetchCanceller } from '../../../lib/fetch/FetchCanceller';
import { FetcherPartitions } from '../../../lib/fetch/FetcherPartitions';
import type { FetchContent } from '../../../lib/fetch/FetchSession';
import { FetchPace } from '../../../lib/fetch/pacing';
import { PendingFetch } from '../../../lib/fetch/PendingFetch';
import type { FetchResponse } from '../../../lib/kafka/protocol/fetch';
import { infoOf, queueOf } from '../stream/support/parts';
import { configOf } from './support/parts';

const WAIT_MS = 500;
const END = 5;
const RESPONSE: FetchResponse = { errorCode: 0, throttleMs: 0, sessionId: 1, isCut: false, partitions: [] };
const inSession = (epoch: number): FetchContent => ({
  partitions: [],
  session: { id: 1, epoch, forgotten: [] },
});

/** A canceller with one partition, which has been read to its end. */
function setUp(connectMs = 0) {
  const partitions = new FetcherPartitions();
  const canceller = new FetchCanceller(partitions, { connectMs }, WAIT_MS);
  const queue = queueOf({
    wakeFetchers: (changed) => {
      const assigned = changed && partitions.activate(changed);
      if (assigned !== undefined) canceller.onChange(assigned);
    },
  });
  const info = infoOf(queue, { stored: END });
  info.fetch.foundEnds(END, END);
  partitions.add(info, {
    broker: { id: 1, host: 'broker', port: 9092 },
    epoch: 0,
    topic: new TopicIdentity(),
  });

  /** Plays a fetch that the broker holds for its whole wait. Returns after how long it was cancelled, or null. */
  async function play(
    during: (pending: PendingFetch, fail: (error: Error) => void) => unknown,
    { content = inSession(1), maxWaitMs = WAIT_MS } = {},
  ): Promise<number | null> {
    partitions.choose(partitions.all, new FetchPace(17, configOf()), true);
    const startMs = performance.now();
    const pending = new PendingFetch(WAIT_MS, { onSilent: () => undefined, onSlow: () => undefined });
    let fail: (error: Error) => void = () => undefined;
    const response = new Promise<FetchResponse>((resolve, reject) => {
      setTimeout(resolve, maxWaitMs, RESPONSE);
      fail = reject;
    });
    let closedAfterMs = null as number | null;
    const close = (): void => {
      // With fake timers, the `setImmediate` that ends a `ResponseTimer` takes 1 ms.
      closedAfterMs = performance.now() - startMs - 1;
      fail(new Error('connection closed'));
    };
    const result = canceller.watch({ content, maxWaitMs, pending, connection: { close } }, response);
    during(pending, fail);
    await Promise.allSettled([result, jest.advanceTimersByTimeAsync(WAIT_MS)]);
    pending.end();
    partitions.settle();
    expect(await result).toBe(closedAfterMs === null ? RESPONSE : null);
    return closedAfterMs;
  }
  return { canceller, info, play };
}

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

describe('an idle fetch is cancelled', () => {
  it.each([
    ['in a fetch session', inSession(1)],
    ['of a version without fetch sessions', { partitions: [] }],
  ])('10 ms after a seek, if it is %s', async (_, content) => {
    const { info, play } = setUp();
    expect(await play(() => info.seek(0), { content })).toBe(10);
  });

  it('only after as much time as connecting takes', async () => {
    const { info, play } = setUp(190);
    expect(await play(() => info.seek(0))).toBe(190);
  });

  it('after a seek in a partition whose end is unknown', async () => {
    const { info, play } = setUp();
    info.fetch.foundEnds(-1, -1);
    expect(await play(() => info.seek(0))).toBe(10);
  });

  it('when a partition is resumed after a seek', async () => {
    const { info, play } = setUp();
    info.setPaused(true);
    expect(await play(() => info.seek(0))).toBeNull();
    expect(await play(() => info.setPaused(false))).toBe(10);
  });

  it('three times in a row, and then once in 10 s, however long the fetcher has been idle', async () => {
    const { info, play } = setUp();
    const seeks = async (count: number): Promise<boolean[]> => {
      const cancelled = [];
      for (let n = 0; n < count; n++) {
        info.seek(END);
        cancelled.push((await play(() => info.seek(0))) !== null);
      }
      return cancelled;
    };
    // Each fetch takes 500 ms.
    expect(await seeks(20)).toEqual([true, true, true, ...Array<boolean>(17).fill(false)]);
    expect((await seeks(40)).filter(Boolean)).toHaveLength(2);
    jest.advanceTimersByTime(3_600_000);
    expect(await seeks(5)).toEqual([true, true, true, false, false]);
  });
});

describe('a fetch is not cancelled', () => {
  it('if it opens a fetch session', async () => {
    const { info, play } = setUp();
    expect(await play(() => info.seek(0), { content: inSession(0) })).toBeNull();
  });

  it('if its wait is shortened', async () => {
    const { info, play } = setUp();
    expect(await play(() => info.seek(0), { maxWaitMs: 320 })).toBeNull();
  });

  it('if that would save less than 100 ms', async () => {
    const slow = setUp(201);
    expect(await slow.play(() => slow.info.seek(0))).toBeNull();
    const late = setUp();
    expect(await late.play(() => setTimeout(() => late.info.seek(0), 391))).toBeNull();
  });

  it('if its response has begun', async () => {
    const { info, play } = setUp();
    const during = (pending: PendingFetch): void => {
      info.seek(0);
      setTimeout(pending.progress, 5);
    };
    expect(await play(during)).toBeNull();
  });

  it('for a resume, even if the partition has a backlog and an earlier seek has moved it', async () => {
    const { info, play } = setUp();
    info.seek(0);
    info.fetch.accepted();
    info.setPaused(true);
    expect(await play(() => info.setPaused(false))).toBeNull();
  });

  it('if the connector itself moves the position back', async () => {
    const { info, play } = setUp();
    info.seek(END);
    expect(await play(() => info.moveBackTo(0))).toBeNull();
    expect(info.fetch.offset).toBe(0);
  });

  it('for a seek to the offset that it has requested, or to the end', async () => {
    const { info, play } = setUp();
    info.seek(0);
    expect(await play(() => info.seek(0))).toBeNull();
    expect(await play(() => info.seek(END))).toBeNull();
  });

  it('if a second seek has undone the first', async () => {
    const { info, play } = setUp();
    const during = (): void => {
      info.seek(0);
      info.seek(END);
    };
    expect(await play(during)).toBeNull();
  });

  it('if it fails first, and its error is passed on', async () => {
    const { info, play } = setUp();
    const lost = new Error('the connection was lost');
    const played = play((_, fail) => {
      info.seek(0);
      fail(lost);
    });
    await expect(played).rejects.toBe(lost);
  });
});

it('only the fetch that opens the first fetch session has a short wait', async () => {
  const { canceller, play } = setUp();
  expect(canceller.limitWait({ partitions: [] }, WAIT_MS)).toBe(WAIT_MS);
  expect(canceller.limitWait(inSession(0), WAIT_MS)).toBe(10);
  expect(canceller.limitWait(inSession(0), 0)).toBe(0);
  await play(() => undefined, { content: inSession(0) });
  expect(canceller.limitWait(inSession(0), WAIT_MS)).toBe(WAIT_MS);
});
