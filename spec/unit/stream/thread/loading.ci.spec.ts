import type { ForEachInThreadOptions } from '../../../../lib';
import { streamSymptoms } from '../../../../lib/monitoring/partitionSymptoms';
import { ALL } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { ThreadProbe } from '../../../support/threads/ThreadProbe';
import { waitFor } from '../../../support/waitFor';
import { FakeLease, halt, startStream } from '../support/parts';
import { recordingParts } from '../support/recordingParts';
import { feedActions, untilProcessed } from '../support/threadActions';

const LOADING = [
  { code: 'STREAM_STALLED', message: expect.stringMatching(/loading file:.*scriptedWork/) as unknown },
];

/** A loop whose first thread has processed offset 0. */
async function runningLoop(options: ForEachInThreadOptions) {
  const tested = recordingParts();
  const probe = new ThreadProbe();
  const lease = new FakeLease(Infinity);
  const onFailure = jest.fn();
  startStream(tested.stream, lease);
  feedActions(tested.a, 'ok');
  const loop = probe.read(tested.stream, { onFailure, ...options }).catch((error: unknown) => error);
  await untilProcessed(tested.a, 1);
  return {
    ...tested,
    probe,
    lease,
    onFailure,
    loop,
    async [Symbol.asyncDispose]() {
      tested.stream.close();
      await loop;
      probe[Symbol.dispose]();
    },
  };
}

afterEach(() => jest.restoreAllMocks());

it('loops that keep failing at a message stay STREAM_STALLED while the next one loads its module', async () => {
  await using running = await runningLoop({ onFailure: undefined });
  const { a, probe, stream, loop } = running;
  feedActions(a, 'fail');
  await loop;
  const now = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => now() + 30_000);
  await expect(probe.read(stream, {})).rejects.toThrow();

  const next = probe.read(stream, {});
  const failing = { code: 'STREAM_STALLED', message: expect.stringContaining('keep failing') as unknown };
  expect([...streamSymptoms([stream], [a])]).toMatchObject([failing, ...LOADING]);
  await expect(next).rejects.toThrow();
});

describe('a replacement thread', () => {
  it('is retried with a warning if it cannot load, which costs the message no attempt', async () => {
    await using running = await runningLoop({ retries: 2 });
    const { a, probe, warnings, onFailure } = running;
    probe.failLoads(2);
    feedActions(a, 'exit 1', 'ok');
    await untilProcessed(a, 3);
    expect(probe.attempts).toBe('0#1 1#1 1#2 2#1');
    expect(warnings.filter((text) => /cannot load .*database is down.*try again/.test(text))).toHaveLength(2);
    expect(onFailure).not.toHaveBeenCalled();
  });

  it('makes the loop reject after the last retry, and leaves the message to the next loop', async () => {
    await using running = await runningLoop({ retries: 1 });
    const { a, probe, stream, loop, onFailure } = running;
    probe.failLoads(2);
    feedActions(a, 'exit 1');
    expect(await loop).toMatchObject({ code: 'CONFIG_INVALID', cause: { message: 'the database is down' } });
    expect(probe.loads).toBe(3);
    expect(onFailure).not.toHaveBeenCalled();
    expect((await stream.messages().next()).value).toMatchObject({ offset: 1 });
  });

  it('counts as stalled while it keeps failing, and holds up neither a rebalance nor a shutdown', async () => {
    await using running = await runningLoop({ retries: Infinity });
    const { a, probe, stream, loop } = running;
    probe.failLoads(1000);
    feedActions(a, 'exit 1');
    await probe.untilLoads(2);
    const { pollCount } = stream;
    await probe.untilLoads(3);
    expect([...streamSymptoms([stream], [a])]).toMatchObject(LOADING);
    halt(stream);
    await stream.drained(ALL);
    // Either would restart the time of max.poll.interval.ms.
    expect({ isWaiting: stream.isWaiting, pollCount: stream.pollCount }).toEqual({
      isWaiting: false,
      pollCount,
    });
    stream.close();
    expect(await loop).toBeUndefined();
    expect(a.reader.processedOffset).toBe(1);
  });

  it('shows no progress while it keeps crashing right after the load', async () => {
    await using running = await runningLoop({ retries: Infinity });
    const { a, probe, stream } = running;
    probe.failLoads(1000, true);
    feedActions(a, 'exit 1');
    await probe.untilLoads(2);
    const { pollCount } = stream;
    await probe.untilLoads(probe.loads + 1);
    expect(stream.pollCount).toBe(pollCount);
    probe.failLoads(0);
    await untilProcessed(a, 2);
    expect(probe.attempts).toBe('0#1 1#1 1#2');
  });

  it('does not keep the signal from ending the loop if it hangs', async () => {
    const ending = new AbortController();
    await using running = await runningLoop({ retries: 1, signal: ending.signal });
    const { a, probe, loop } = running;
    probe.blockLoads();
    feedActions(a, 'exit 1');
    await probe.untilLoads(2);
    ending.abort();
    expect(await loop).toBeUndefined();
    expect(a.reader.processedOffset).toBe(1);
  });

  it('continues the count of attempts, although the lease has expired while it was loading', async () => {
    await using running = await runningLoop({ retries: 1 });
    const { a, probe, stream, lease, onFailure } = running;
    probe.blockLoads();
    feedActions(a, 'exit');
    await probe.untilLoads(2);
    lease.endsAtMs = Date.now();
    stream.wake();
    probe.openGate();
    await waitFor(() => stream.activityOf(a) === 'idle', { description: 'the end of the load' });
    lease.extend(Infinity);
    await untilProcessed(a, 2);
    expect(probe.attempts).toBe('0#1 1#1 1#2');
    expect(onFailure).toHaveBeenCalledTimes(1);
  });
});

describe('the first thread', () => {
  it('makes the partitions with messages STREAM_STALLED if it fails to load in one loop after another', async () => {
    const { stream, a, b } = recordingParts();
    using probe = new ThreadProbe();
    probe.failLoads(2);
    feedActions(a, 'ok');
    await expect(probe.read(stream)).rejects.toThrow('the database is down');
    const now = performance.now.bind(performance);
    jest.spyOn(performance, 'now').mockImplementation(() => now() + 30_000);
    await expect(probe.read(stream)).rejects.toThrow('the database is down');
    const failing = () =>
      [...streamSymptoms([stream], [a, b])].filter(({ message }) => message.includes('keep failing'));
    expect(failing()).toMatchObject([{ code: 'STREAM_STALLED', partitions: [{ partition: 0 }] }]);

    const loop = probe.read(stream);
    await untilProcessed(a, 1);
    expect(failing()).toEqual([]);
    stream.close();
    await loop;
  });

  it('counts as stalled until it has loaded', async () => {
    const { stream, a } = recordingParts();
    using probe = new ThreadProbe();
    probe.blockLoads();
    const loop = probe.read(stream);
    await probe.untilLoads(1);
    expect([...streamSymptoms([stream], [a])]).toMatchObject(LOADING);
    expect(stream.isWaiting).toBe(false);
    probe.openGate();
    await waitFor(() => stream.isWaiting, { description: 'the end of the load' });
    expect([...streamSymptoms([stream], [a])]).toEqual([]);
    stream.close();
    await loop;
  });
});
