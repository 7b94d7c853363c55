import type { ConnectorError } from '../../../lib/common/errors';
import type { StreamOptions } from '../../../lib/common/types';
import { BlockingQueue } from '../../../lib/stream/BlockingQueue';
import { Delivery } from '../../../lib/stream/Delivery';
import type { PartitionTopicInfo } from '../../../lib/stream/PartitionTopicInfo';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { CRC_AT, damaged, entry, messageSet } from '../kafka/support/encodeMessageSet';
import { chunkOf, FakeLease, feed, infoOf, VALID_LEASE, textOf } from './support/parts';

interface Parts {
  readonly queue: BlockingQueue;
  readonly delivery: Delivery<Buffer, Buffer>;
  readonly a: PartitionTopicInfo;
  readonly b: PartitionTopicInfo;
  readonly failed: { readonly partition: number; readonly error: ConnectorError }[];
}

function parts(decoders: StreamOptions<Buffer, Buffer> = {}): Parts {
  const queue = new BlockingQueue(4);
  const failed: { partition: number; error: ConnectorError }[] = [];
  const delivery = new Delivery(queue, decoders, ({ partition }, error) => failed.push({ partition, error }));
  delivery.start(VALID_LEASE);
  return { queue, delivery, failed, a: infoOf(queue), b: infoOf(queue, { partition: 1 }) };
}

/** Requests and takes a message. Returns "partition@offset", or null if there is none. */
function next({ delivery }: Parts): string | null {
  delivery.markProcessed();
  const message = delivery.takeMessage(0);
  return message === undefined ? null : `${message.partition}@${message.offset}`;
}

function nextBatch({ delivery }: Parts, maxMessages = 10): string | null {
  delivery.markProcessed();
  const batch = delivery.takeBatch(0, maxMessages);
  if (batch === undefined) return null;
  return `${batch.partition}@${batch.messages.map(({ offset }) => offset).join()} then ${batch.nextOffset}`;
}

/** A decoder that throws for messages with these values. */
function refuses(...values: readonly string[]): StreamOptions<Buffer, Buffer> {
  return {
    valueDecoder: (bytes) => {
      if (values.includes(bytes.toString())) throw new Error('refused');
      return bytes;
    },
  };
}

describe('Delivery, message by message', () => {
  it('delivers each partition in order, and counts a message as processed when the next one is requested', () => {
    const p = parts();
    feed(p.a, 2);
    feed(p.b, 1);
    expect(next(p)).toBe('0@0');
    expect([p.a.deliveredOffset, p.a.processedOffset, p.delivery.inProgress() !== null]).toEqual([
      1,
      0,
      true,
    ]);
    expect(next(p)).toBe('0@1');
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([2, 1]);
    expect(next(p)).toBe('1@0');
    expect([p.a.processedOffset, p.b.deliveredOffset, p.b.processedOffset]).toEqual([2, 1, 0]);
    expect(next(p)).toBeNull();
    expect([p.b.processedOffset, p.delivery.inProgress() !== null]).toEqual([1, false]);
  });

  it('distinguishes null and empty keys and values', () => {
    const p = parts();
    const empty = Buffer.alloc(0);
    const pairs = [null, empty].flatMap((key) => [null, empty].map((value) => ({ key, value })));
    p.queue.put(chunkOf(p.a, messageSet(pairs.map((pair, offset) => ({ offset, ...pair }))), pairs.length));
    const got = pairs.map(() => {
      const { key, value, headers, timestampType } = p.delivery.takeMessage(0) ?? {};
      return { key, value, headers, timestampType };
    });
    expect(got).toEqual(pairs.map((pair) => ({ ...pair, headers: [], timestampType: 'create' })));
  });

  it('calls no decoder for null, and passes the position of the bytes', () => {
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
    p.queue.put(chunkOf(p.a, messageSet(messages), 2));
    expect(p.delivery.takeMessage(0)).toMatchObject({ key: Buffer.from('k1'), value: null });
    expect(p.delivery.takeMessage(0)).toMatchObject({ key: null, value: Buffer.from('v2') });
    expect(seen).toEqual([
      { topic: 'orders', partition: 0, offset: 0, field: 'key' },
      { topic: 'orders', partition: 0, offset: 1, field: 'value' },
    ]);
  });

  it('counts offsets without a message as processed once the messages before them are', () => {
    const p = parts();
    p.queue.put(chunkOf(p.a, messageSet([{ offset: 3 }]), 20));
    expect(next(p)).toBe('0@3');
    expect(p.a.processedOffset).toBe(0);
    expect(next(p)).toBeNull();
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([20, 20]);
  });

  it('does not count a message as processed if a seek was made during its processing', () => {
    const p = parts();
    feed(p.a, 5);
    next(p);
    next(p);
    p.a.jump(100);
    expect(next(p)).toBeNull();
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([100, 100]);
    feed(p.a, 1);
    expect(next(p)).toBe('0@100');
  });

  it('delivers what was fetched before a reset, then moves the position', () => {
    const p = parts();
    feed(p.a, 1);
    p.queue.put({ kind: 'reset', info: p.a, revision: p.a.revision, nextOffset: 70, history: p.a.history });
    p.a.fetchOffset = 70;
    feed(p.a, 1);
    expect(next(p)).toBe('0@0');
    expect(p.a.deliveredOffset).toBe(1);
    expect(next(p)).toBe('0@70');
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([71, 70]);
  });
});

describe('Delivery, when it is stopped', () => {
  it('delivers nothing between stop and start, and keeps the message in progress', () => {
    const p = parts();
    feed(p.a, 2);
    next(p);
    p.delivery.stop();
    expect([p.queue.size, p.delivery.inProgress() !== null]).toEqual([0, true]);
    feed(p.a, 1);
    expect(next(p)).toBeNull();
    expect([p.a.processedOffset, p.delivery.inProgress() !== null]).toEqual([1, false]);
    p.delivery.start(VALID_LEASE);
    expect(next(p)).toBe('0@2');
  });

  it('delivers nothing before the first start', () => {
    const queue = new BlockingQueue(2);
    const delivery = new Delivery<Buffer, Buffer>(queue, {}, () => undefined);
    feed(infoOf(queue), 1);
    expect(delivery.takeMessage(Number.MIN_SAFE_INTEGER)).toBeUndefined();
  });

  it('compares the clock with the lease each time, without a timer', () => {
    const p = parts();
    const lease = new FakeLease(1000);
    p.delivery.start(lease);
    feed(p.a, 4);
    expect(p.delivery.takeMessage(999.9)?.offset).toBe(0);
    expect(p.delivery.takeMessage(1000)).toBeUndefined();
    expect(p.delivery.takeBatch(1000, 10)).toBeUndefined();
    lease.endsAtMs = 2000;
    expect(p.delivery.takeMessage(1500)?.offset).toBe(1);
    lease.endsAtMs = 0;
    expect(p.delivery.takeMessage(1500)).toBeUndefined();
  });

  it('continues with the others when a partition is paused in the middle of a chunk, and with that one when it is resumed', () => {
    const p = parts();
    feed(p.a, 3);
    feed(p.b, 2);
    feed(p.a, 1);
    expect(next(p)).toBe('0@0');
    p.a.paused = true;
    expect([next(p), next(p), next(p)]).toEqual(['1@0', '1@1', null]);
    p.a.paused = false;
    expect([next(p), next(p), next(p), next(p)]).toEqual(['0@1', '0@2', '0@3', null]);
    expect([p.a.processedOffset, p.b.processedOffset]).toEqual([4, 2]);
  });

  it('does not deliver the rest of a paused chunk if a seek is made before the resume', () => {
    const p = parts();
    feed(p.a, 3);
    next(p);
    p.a.paused = true;
    expect(next(p)).toBeNull();
    p.a.jump(50);
    p.a.paused = false;
    expect(next(p)).toBeNull();
    expect(p.queue.size).toBe(0);
  });

  it('delivers nothing while the stream is paused, and loses nothing', () => {
    const p = parts();
    feed(p.a, 2);
    next(p);
    p.delivery.paused = true;
    expect([next(p), nextBatch(p)]).toEqual([null, null]);
    p.delivery.paused = false;
    expect(next(p)).toBe('0@1');
  });
});

describe('Delivery, messages that cannot be delivered', () => {
  it('stops only the partition of a corrupt message, and says how to skip it', () => {
    const p = parts();
    const records = Buffer.concat([
      entry({ offset: 0 }),
      damaged(entry({ offset: 1 }), CRC_AT),
      entry({ offset: 2 }),
    ]);
    p.queue.put(chunkOf(p.a, records, 3));
    feed(p.a, 1);
    feed(p.b, 2);
    expect(next(p)).toBe('0@0');
    const error = connectorErrorOf(() => next(p));
    expect(error).toMatchObject({
      code: 'MESSAGE_CORRUPT',
      context: { topic: 'orders', partition: 0, nextOffset: 2 },
    });
    expect(p.failed).toEqual([{ partition: 0, error }]);
    expect(p.a.failure).toBe(error);
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([1, 1]);
    expect([next(p), next(p), next(p)]).toEqual(['1@0', '1@1', null]);
  });

  it('stops the partition of a message whose decoder throws, until a seek skips it', () => {
    const p = parts(refuses('1'));
    feed(p.a, 3);
    expect(next(p)).toBe('0@0');
    expect(connectorErrorOf(() => next(p))).toMatchObject({
      code: 'DECODE_FAILED',
      context: { topic: 'orders', partition: 0, offset: 1, nextOffset: 2 },
    });
    expect(next(p)).toBeNull();
    p.a.jump(2);
    feed(p.a, 1);
    expect(next(p)).toBe('0@2');
  });

  it.each([
    ['an error', new Error('bad'), 'Error: bad'],
    ['nothing', undefined, 'undefined'],
    ['a value without a string form', Object.create(null) as object, 'a value that cannot be printed'],
  ])('reports what its decoder threw, even %s', (_what, thrown, text) => {
    const p = parts({
      valueDecoder: () => {
        throw thrown as Error;
      },
    });
    feed(p.a, 1);
    const error = connectorErrorOf(() => next(p));
    expect(error.code).toBe('DECODE_FAILED');
    expect(error.message).toContain(`offset 0: ${text};`);
  });

  it('throws the error of a failed fetch after the messages before it have been delivered', () => {
    const p = parts();
    const error = connectorErrorOf(() => {
      const broken = parts(refuses('0'));
      feed(broken.a, 1);
      next(broken);
    });
    feed(p.a, 1);
    p.queue.put({ kind: 'failure', info: p.a, revision: p.a.revision, error });
    expect(next(p)).toBe('0@0');
    expect(connectorErrorOf(() => next(p))).toBe(error);
    expect([next(p), p.a.processedOffset]).toEqual([null, 1]);
  });

  it('does not report a failure that a seek has cleared', () => {
    const p = parts(refuses('0'));
    const error = connectorErrorOf(() => {
      feed(p.b, 1);
      next(p);
    });
    p.queue.put({ kind: 'failure', info: p.a, revision: p.a.revision, error });
    p.a.jump(9);
    expect(next(p)).toBeNull();
  });
});

describe('Delivery, in batches', () => {
  it('takes at most this many messages of the next partition', () => {
    const p = parts();
    feed(p.a, 5);
    feed(p.b, 2);
    expect(nextBatch(p, 3)).toBe('0@0,1,2 then 3');
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([3, 0]);
    expect(nextBatch(p, 3)).toBe('0@3,4 then 5');
    expect(nextBatch(p, 3)).toBe('1@0,1 then 2');
    expect(nextBatch(p, 3)).toBeNull();
    expect([p.a.processedOffset, p.b.processedOffset]).toEqual([5, 2]);
  });

  it('delivers the messages before a bad one first, and throws when the next batch is requested', () => {
    for (const bad of ['corrupt', 'undecodable']) {
      const p = parts(refuses('2'));
      if (bad === 'undecodable') feed(p.a, 4);
      else {
        const entries = [0, 1, 2, 3].map((offset) => entry({ offset }));
        entries[2] = damaged(entry({ offset: 2 }), CRC_AT);
        p.queue.put(chunkOf(p.a, Buffer.concat(entries), 4));
      }
      feed(p.b, 1);
      expect(nextBatch(p)).toBe('0@0,1 then 2');
      expect(connectorErrorOf(() => nextBatch(p)).context).toMatchObject({
        partition: 0,
        offset: 2,
        nextOffset: 3,
      });
      expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([2, 2]);
      expect([nextBatch(p), nextBatch(p)]).toEqual(['1@0 then 1', null]);
    }
  });

  it('does not skip the bad message if the partition is paused in between', () => {
    const p = parts(refuses('2'));
    feed(p.a, 4);
    feed(p.b, 1);
    expect(nextBatch(p)).toBe('0@0,1 then 2');
    p.a.paused = true;
    expect([nextBatch(p), nextBatch(p)]).toEqual(['1@0 then 1', null]);
    p.a.paused = false;
    expect(connectorErrorOf(() => nextBatch(p)).context).toMatchObject({ offset: 2 });
  });

  it('forgets the bad message when a seek skips it, and when the partition is released', () => {
    const p = parts(refuses('2'));
    feed(p.a, 4);
    nextBatch(p);
    p.a.jump(3);
    feed(p.a, 1);
    expect(nextBatch(p)).toBe('0@3 then 4');

    p.a.jump(0);
    feed(p.a, 4);
    expect(nextBatch(p)).toBe('0@0,1 then 2');
    p.delivery.stop();
    p.delivery.start(VALID_LEASE);
    expect(nextBatch(p)).toBeNull();
  });

  it('can switch to single messages in the middle of a chunk', () => {
    const p = parts();
    feed(p.a, 5);
    expect([nextBatch(p, 2), next(p), nextBatch(p, 9)]).toEqual(['0@0,1 then 2', '0@2', '0@3,4 then 5']);
  });

  it('returns views of the fetched bytes by default', () => {
    const p = parts();
    feed(p.a, 2);
    const batch = p.delivery.takeBatch(0, 2);
    expect(batch?.messages.map(textOf)).toEqual(['0', '1']);
    expect(batch?.messages[0]?.value?.buffer).toBe(batch?.messages[1]?.value?.buffer);
  });
});

describe('Delivery and a decoder that seeks', () => {
  it('keeps the position that the decoder has set, and ends the batch', () => {
    const p = parts({
      valueDecoder: (bytes) => {
        if (bytes.toString() === '2') p.a.jump(40);
        return bytes;
      },
    });
    feed(p.a, 5);

    expect(nextBatch(p)).toBe('0@0,1,2 then 3');
    expect(p.a.deliveredOffset).toBe(40);
    expect(nextBatch(p)).toBeNull();
    expect([p.a.deliveredOffset, p.a.processedOffset]).toEqual([40, 40]);
  });
});
