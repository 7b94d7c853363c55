import { ConnectorError } from '../../../lib/common/errors';
import type { StreamOptions } from '../../../lib/common/types';
import { MessageStream } from '../../../lib/stream/MessageStream';
import type { PartitionTopicInfo } from '../../../lib/stream/partition/PartitionTopicInfo';
import { CRC_AT, damaged, entry, messageSet } from '../kafka/support/encodeMessageSet';
import {
  FakeLease,
  feed,
  feedRecords,
  halt,
  infoOf,
  restart,
  startStream,
  streamOf,
  textOf,
} from './support/parts';
import { Puller } from './support/Puller';
import { useStoppedClock } from './support/stoppedClock';

// A partition's turn also ends with time, which would change the order of messages.
useStoppedClock();

interface Parts {
  readonly stream: MessageStream<Buffer, Buffer>;
  readonly puller: Puller;
  readonly a: PartitionTopicInfo;
  readonly b: PartitionTopicInfo;
  readonly failed: { readonly partition: number; readonly error: ConnectorError }[];
}

function parts(decoders: StreamOptions<Buffer, Buffer> = {}): Parts {
  const failed: Parts['failed'] = [];
  const { stream } = streamOf({
    ...decoders,
    maxChunks: 4,
    onFailure: ({ partition }, error) => failed.push({ partition, error }),
  });
  const { queue } = stream;
  return { stream, puller: new Puller(stream), failed, a: infoOf(queue), b: infoOf(queue, { partition: 1 }) };
}

/** Requests and takes a message. Returns "partition@offset", or null if there is none. */
async function next({ puller }: Parts): Promise<string | null> {
  const message = await puller.message();
  return message === undefined ? null : `${message.partition}@${message.offset}`;
}

async function nextBatch({ puller }: Parts, maxMessages = 10): Promise<string | null> {
  const batch = await puller.batch(maxMessages);
  if (batch === undefined) return null;
  return `${batch.partition}@${batch.messages.map(({ offset }) => offset).join()} then ${batch.nextOffset}`;
}

async function errorOf(request: Promise<unknown>): Promise<ConnectorError> {
  const error = await request.catch((reason: unknown) => reason);
  if (!ConnectorError.is(error)) throw new Error('the request has not failed with a ConnectorError');
  return error;
}

const FETCH_FAILURE = new ConnectorError('MESSAGE_TOO_LARGE', 'for a spec');

/** A decoder that throws for messages with these values. */
function refuses(...values: readonly string[]): StreamOptions<Buffer, Buffer> {
  return {
    valueDecoder: (bytes) => {
      if (values.includes(bytes.toString())) throw new Error('refused');
      return bytes;
    },
  };
}

describe('PullLoop, message by message', () => {
  it('delivers each partition in order, and counts a message as processed when the next one is requested', async () => {
    const p = parts();
    feed(p.a, 2);
    feed(p.b, 1);
    expect(await next(p)).toBe('0@0');
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset, p.stream.inProgress !== null]).toEqual([
      1,
      0,
      true,
    ]);
    expect(await next(p)).toBe('0@1');
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([2, 1]);
    expect(await next(p)).toBe('1@0');
    expect([p.a.reader.processedOffset, p.b.reader.deliveredOffset, p.b.reader.processedOffset]).toEqual([
      2, 1, 0,
    ]);
    expect(await next(p)).toBeNull();
    expect([p.b.reader.processedOffset, p.stream.inProgress !== null]).toEqual([1, false]);
  });

  it('distinguishes null and empty keys and values', async () => {
    const p = parts();
    const empty = Buffer.alloc(0);
    const pairs = [null, empty].flatMap((key) => [null, empty].map((value) => ({ key, value })));
    feedRecords(p.a, messageSet(pairs.map((pair, offset) => ({ offset, ...pair }))), pairs.length);
    const got: unknown[] = [];
    while (got.length < pairs.length) {
      const { key, value, headers, timestampType } = (await p.puller.message()) ?? {};
      got.push({ key, value, headers, timestampType });
    }
    expect(got).toEqual(pairs.map((pair) => ({ ...pair, headers: [], timestampType: 'create' })));
  });

  it('calls no decoder for null, and passes the position of the bytes', async () => {
    const seen: unknown[] = [];
    const p = parts({
      keyDecoder: (bytes, at) => {
        seen.push(at);
        return Buffer.from(`k${bytes.toString()}`);
      },
      valueDecoder: (bytes, at) => {
        seen.push(at);
        return Buffer.from(`v${bytes.toString()}`);
      },
    });
    const messages = [
      { offset: 0, key: Buffer.from('1'), value: null },
      { offset: 1, key: null, value: Buffer.from('2') },
    ];
    feedRecords(p.a, messageSet(messages), 2);
    expect(await p.puller.message()).toMatchObject({ key: Buffer.from('k1'), value: null });
    expect(await p.puller.message()).toMatchObject({ key: null, value: Buffer.from('v2') });
    expect(seen).toEqual([
      { topic: 'orders', partition: 0, offset: 0, field: 'key', headers: [] },
      { topic: 'orders', partition: 0, offset: 1, field: 'value', headers: [] },
    ]);
  });

  it('counts offsets without a message as processed once the messages before them are', async () => {
    const p = parts();
    feedRecords(p.a, messageSet([{ offset: 3 }]), 20);
    expect(await next(p)).toBe('0@3');
    expect(p.a.reader.processedOffset).toBe(0);
    expect(await next(p)).toBeNull();
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([20, 20]);
  });

  it('does not count a message as processed if a seek was made during its processing', async () => {
    const p = parts();
    feed(p.a, 5);
    await next(p);
    await next(p);
    p.a.seek(100);
    expect(await next(p)).toBeNull();
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([100, 100]);
    feed(p.a, 1);
    expect(await next(p)).toBe('0@100');
  });

  it('delivers what was fetched before a reset, then moves the position', async () => {
    const p = parts();
    feed(p.a, 1);
    p.a.reset(70, p.a.reader.history);
    feed(p.a, 1);
    expect(await next(p)).toBe('0@0');
    expect(p.a.reader.deliveredOffset).toBe(1);
    expect(await next(p)).toBe('0@70');
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([71, 70]);
  });
});

describe('PullLoop, when it is stopped', () => {
  afterEach(() => jest.restoreAllMocks());

  it('delivers nothing between stop and start, and keeps the message in progress', async () => {
    const p = parts();
    feed(p.a, 2);
    await next(p);
    halt(p.stream);
    expect([p.a.reader.chunkCount, p.stream.inProgress !== null]).toEqual([0, true]);
    feed(p.a, 1);
    expect(await next(p)).toBeNull();
    expect([p.a.reader.processedOffset, p.stream.inProgress !== null]).toEqual([1, false]);
    restart(p.stream, [p.a, p.b]);
    feed(p.a, 1);
    expect(await next(p)).toBe('0@1');
  });

  it('delivers nothing before the first start', async () => {
    const stream = new MessageStream(streamOf().stream.settings);
    feed(infoOf(stream.queue), 1);
    expect(await new Puller(stream).message()).toBeUndefined();
  });

  it('compares the clock with the lease each time, without a timer', async () => {
    const p = parts();
    const lease = new FakeLease(1000);
    const clock = jest.spyOn(Date, 'now').mockReturnValue(999.9);
    startStream(p.stream, lease);
    feed(p.a, 4);
    expect(await next(p)).toBe('0@0');
    clock.mockReturnValue(1000);
    expect([await next(p), await nextBatch(p)]).toEqual([null, null]);
    lease.endsAtMs = 2000;
    clock.mockReturnValue(1500);
    expect(await next(p)).toBe('0@1');
    lease.endsAtMs = 0;
    expect(await next(p)).toBeNull();
  });

  it('continues with the others when a partition is paused in the middle of a chunk, and with that one when it is resumed', async () => {
    const p = parts();
    feed(p.a, 3);
    feed(p.b, 2);
    feed(p.a, 1);
    expect(await next(p)).toBe('0@0');
    p.a.setPaused(true);
    expect([await next(p), await next(p), await next(p)]).toEqual(['1@0', '1@1', null]);
    p.a.setPaused(false);
    expect([await next(p), await next(p), await next(p), await next(p)]).toEqual(['0@1', '0@2', '0@3', null]);
    expect([p.a.reader.processedOffset, p.b.reader.processedOffset]).toEqual([4, 2]);
  });

  it('does not deliver the rest of a paused chunk if a seek is made before the resume', async () => {
    const p = parts();
    feed(p.a, 3);
    await next(p);
    p.a.setPaused(true);
    expect(await next(p)).toBeNull();
    p.a.seek(50);
    p.a.setPaused(false);
    expect(await next(p)).toBeNull();
    expect(p.stream.queue.size).toBe(0);
  });

  it('delivers nothing while the stream is paused, and loses nothing', async () => {
    const p = parts();
    feed(p.a, 2);
    await next(p);
    p.stream.pause();
    expect([await next(p), await nextBatch(p)]).toEqual([null, null]);
    p.stream.resume();
    expect(await next(p)).toBe('0@1');
  });
});

describe('PullLoop, messages that cannot be delivered', () => {
  it('stops only the partition of a corrupt message, and says how to skip it', async () => {
    const p = parts();
    const records = Buffer.concat([
      entry({ offset: 0 }),
      damaged(entry({ offset: 1 }), CRC_AT),
      entry({ offset: 2 }),
    ]);
    feedRecords(p.a, records, 3);
    feed(p.a, 1);
    feed(p.b, 2);
    expect(await next(p)).toBe('0@0');
    const error = await errorOf(next(p));
    expect(error).toMatchObject({
      code: 'MESSAGE_CORRUPT',
      context: { topic: 'orders', partition: 0, nextOffset: 2 },
    });
    expect(p.failed).toEqual([{ partition: 0, error }]);
    expect(p.a.failure).toBe(error);
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([1, 1]);
    expect([await next(p), await next(p), await next(p)]).toEqual(['1@0', '1@1', null]);
  });

  it('stops the partition of a message whose decoder throws, until a seek skips it', async () => {
    const p = parts(refuses('1'));
    feed(p.a, 3);
    expect(await next(p)).toBe('0@0');
    expect(await errorOf(next(p))).toMatchObject({
      code: 'DECODE_FAILED',
      context: { topic: 'orders', partition: 0, offset: 1, nextOffset: 2 },
    });
    expect(await next(p)).toBeNull();
    p.a.seek(2);
    feed(p.a, 1);
    expect(await next(p)).toBe('0@2');
  });

  it.each([
    ['an error', new Error('bad'), 'Error: bad'],
    ['nothing', undefined, 'undefined'],
    ['a value without a string form', Object.create(null) as object, 'a value that cannot be printed'],
  ])('reports what its decoder threw, even %s', async (_what, thrown, text) => {
    const p = parts({
      valueDecoder: () => {
        throw thrown as Error;
      },
    });
    feed(p.a, 1);
    const error = await errorOf(next(p));
    expect(error.code).toBe('DECODE_FAILED');
    expect(error.message).toContain(`offset 0: ${text};`);
  });

  it('throws the error of a failed fetch after the messages before it have been delivered', async () => {
    const p = parts();
    feed(p.a, 1);
    p.a.fail(FETCH_FAILURE);
    expect(await next(p)).toBe('0@0');
    expect(await errorOf(next(p))).toBe(FETCH_FAILURE);
    expect([await next(p), p.a.reader.processedOffset]).toEqual([null, 1]);
  });

  it('does not report a failure that a seek has cleared', async () => {
    const p = parts();
    p.a.fail(FETCH_FAILURE);
    p.a.seek(9);
    expect(await next(p)).toBeNull();
  });
});

describe('PullLoop, in batches', () => {
  it('returns at most the requested number of messages, all from one partition', async () => {
    const p = parts();
    feed(p.a, 5);
    feed(p.b, 2);
    expect(await nextBatch(p, 3)).toBe('0@0,1,2 then 3');
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([3, 0]);
    expect(await nextBatch(p, 3)).toBe('0@3,4 then 5');
    expect(await nextBatch(p, 3)).toBe('1@0,1 then 2');
    expect(await nextBatch(p, 3)).toBeNull();
    expect([p.a.reader.processedOffset, p.b.reader.processedOffset]).toEqual([5, 2]);
  });

  it('delivers the messages before a bad one first, and throws when the next batch is requested', async () => {
    for (const bad of ['corrupt', 'undecodable']) {
      const p = parts(refuses('2'));
      if (bad === 'undecodable') feed(p.a, 4);
      else {
        const entries = [0, 1, 2, 3].map((offset) => entry({ offset }));
        entries[2] = damaged(entry({ offset: 2 }), CRC_AT);
        feedRecords(p.a, Buffer.concat(entries), 4);
      }
      feed(p.b, 1);
      expect(await nextBatch(p)).toBe('0@0,1 then 2');
      expect((await errorOf(nextBatch(p))).context).toMatchObject({
        partition: 0,
        offset: 2,
        nextOffset: 3,
      });
      expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([2, 2]);
      expect([await nextBatch(p), await nextBatch(p)]).toEqual(['1@0 then 1', null]);
    }
  });

  it('does not skip the bad message if the partition is paused in between', async () => {
    const p = parts(refuses('2'));
    feed(p.a, 4);
    feed(p.b, 1);
    expect(await nextBatch(p)).toBe('0@0,1 then 2');
    p.a.setPaused(true);
    expect([await nextBatch(p), await nextBatch(p)]).toEqual(['1@0 then 1', null]);
    p.a.setPaused(false);
    expect((await errorOf(nextBatch(p))).context).toMatchObject({ offset: 2 });
  });

  it('forgets the bad message when a seek skips it, and when the partition is released', async () => {
    const p = parts(refuses('2'));
    feed(p.a, 4);
    await nextBatch(p);
    p.a.seek(3);
    feed(p.a, 1);
    expect(await nextBatch(p)).toBe('0@3 then 4');

    p.a.seek(0);
    feed(p.a, 4);
    expect(await nextBatch(p)).toBe('0@0,1 then 2');
    restart(p.stream, halt(p.stream));
    expect(await nextBatch(p)).toBeNull();
  });

  it('can switch to single messages in the middle of a chunk', async () => {
    const p = parts();
    feed(p.a, 5);
    expect([await nextBatch(p, 2), await next(p), await nextBatch(p, 9)]).toEqual([
      '0@0,1 then 2',
      '0@2',
      '0@3,4 then 5',
    ]);
  });

  it('returns views of the fetched bytes by default', async () => {
    const p = parts();
    feed(p.a, 2);
    const batch = await p.puller.batch(2);
    expect(batch?.messages.map(textOf)).toEqual(['0', '1']);
    expect(batch?.messages[0]?.value?.buffer).toBe(batch?.messages[1]?.value?.buffer);
  });
});

describe('PullLoop and a decoder that seeks', () => {
  it('keeps the position that the decoder has set, and ends the batch', async () => {
    const p = parts({
      valueDecoder: (bytes) => {
        if (bytes.toString() === '2') p.a.seek(40);
        return bytes;
      },
    });
    feed(p.a, 5);

    expect(await nextBatch(p)).toBe('0@0,1,2 then 3');
    expect(p.a.reader.deliveredOffset).toBe(40);
    expect(await nextBatch(p)).toBeNull();
    expect([p.a.reader.deliveredOffset, p.a.reader.processedOffset]).toEqual([40, 40]);
  });
});
