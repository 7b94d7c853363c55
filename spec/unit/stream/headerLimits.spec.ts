import { silentLogger } from '../../../lib/common/logger';
import type { BatchOptions } from '../../../lib/common/types';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { MemoryBudget } from '../../../lib/stream/memory/MemoryBudget';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { encodeBatch, type SpecHeader } from '../../support/records/encodeBatch';
import { batchWithHeaders } from '../../support/records/manyHeaders';
import { parts } from './support/messageStreams';
import { feedRecords, isPending } from './support/parts';

const BATCH_BYTES = 20_000;

describe('the headers of one record', () => {
  const batch = batchWithHeaders(0, [10_000, 10_001, 1]);

  it('are refused as too large if there are more than 10,000', () => {
    const cursor = new MessageCursor(batch, 0, 'orders', 0);
    cursor.advance();
    expect(cursor.headers).toHaveLength(10_000);
    expect(connectorErrorOf(() => cursor.advance())).toMatchObject({
      code: 'MESSAGE_TOO_LARGE',
      message: expect.stringContaining('it has 10001 headers, more than the limit of 10000') as string,
      context: { offset: 1, nextOffset: 2 },
    });
  });

  it('do not keep a seek from reaching the next record of their batch', () => {
    const cursor = new MessageCursor(batch, 2, 'orders', 0);
    expect(cursor.advance()).toBe(true);
    expect(cursor.offset).toBe(2);
  });
});

/** Each kind counts as a little more than 8,000 bytes. */
describe.each<[string, SpecHeader[]]>([
  ['many headers', Array.from({ length: 51 }, () => ({ key: '', value: null }))],
  ['a long header name', [{ key: 'n'.repeat(8000), value: null }]],
  ['a long header value', [{ key: 'n', value: Buffer.alloc(8000) }]],
])('a batch of messages with %s', (_, headers) => {
  function streamWith(count: number) {
    const { stream, a } = parts({ budget: new MemoryBudget(8 * BATCH_BYTES, silentLogger) });
    const value = Buffer.from('v');
    const records = Array.from({ length: count }, (__, offsetDelta) => ({ offsetDelta, value, headers }));
    feedRecords(a, encodeBatch({ baseOffset: 0, records }), count);
    return { stream, a };
  }

  it.each<BatchOptions>([{}, { minMessages: 9, maxWaitMs: 1000 }])(
    'ends early, with the options %j',
    async (options) => {
      const { stream, a } = streamWith(6);
      const ending = new AbortController();
      const batches: number[][] = [];
      const bufferedCounts: number[] = [];
      await stream.forEachBatch(
        ({ messages, nextOffset }) => {
          bufferedCounts.push(a.reader.buffered.count);
          batches.push(messages.map(({ offset }) => offset));
          if (nextOffset === 6) ending.abort();
        },
        { ...options, signal: ending.signal },
      );
      expect(batches).toEqual([
        [0, 1, 2],
        [3, 4, 5],
      ]);
      expect(bufferedCounts).toEqual([0, 0]);
      expect(stream.queue.totals).toMatchObject({ records: 6, bytes: 6 });
    },
  );
});

it('forEach reads only a few messages with many headers ahead of their key', async () => {
  const { stream, a } = parts();
  feedRecords(a, batchWithHeaders(0, new Array<number>(20).fill(10_000)), 20);
  const loop = stream.forEach(() => new Promise(() => undefined), { order: 'key', concurrency: 2 });
  expect(await isPending(loop)).toBe(true);
  // One is running, and three fill the 4 MiB that may wait.
  expect(stream.queue.totals.records).toBe(4);
  stream.close();
  await loop;
});
