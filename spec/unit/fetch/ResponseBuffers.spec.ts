import { silentLogger } from '../../../lib/common/logger';
import { LINGER_MS, ResponseBuffers } from '../../../lib/fetch/ResponseBuffers';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { MemoryBudget } from '../../../lib/stream/memory/MemoryBudget';
import { entry } from '../kafka/support/encodeMessageSet';
import { SkippingClock } from './support/SkippingClock';

const MIB = 1024 * 1024;

function poolOf(limitBytes = 256 * MIB) {
  const budget = new MemoryBudget(limitBytes, silentLogger);
  const buffers = new ResponseBuffers(budget);
  /** A response with one chunk of one message. */
  const receive = (value: string, sizeBytes = MIB) => {
    const response = buffers.allocate(sizeBytes).fill(0);
    const records = response.subarray(0, entry({ offset: 0, value: Buffer.from(value) }).copy(response));
    const cursor = new MessageCursor(records, 0, 'orders', 0, { isBorrowed: buffers.isBorrowed });
    buffers.add(cursor);
    return { memory: response.buffer, cursor };
  };
  return { budget, buffers, receive };
}

function valuesOf(cursor: MessageCursor): (Buffer | null)[] {
  const values = [];
  while (cursor.advance()) values.push(cursor.value);
  return values;
}

describe('ResponseBuffers', () => {
  it('reuses a buffer once its chunks are read, and not before', () => {
    const { receive } = poolOf();
    const [first, second] = [receive('a'), receive('b')];
    const values = valuesOf(first.cursor);
    const third = receive('c', MIB + 1000);
    expect([second.memory === first.memory, third.memory === first.memory]).toEqual([false, true]);
    expect(String([values, valuesOf(second.cursor), valuesOf(third.cursor)])).toBe('a,b,c');
  });

  it('replaces a buffer that has become too small', () => {
    const { budget, receive } = poolOf();
    valuesOf(receive('a').cursor);
    const { memory } = receive('b', 4 * MIB);
    expect(budget.pooledBytes).toBe(memory.byteLength);
  });

  it('takes no more than a quarter of queued.max.bytes, and leaves that much less for decompressed sets', () => {
    const { budget, buffers, receive } = poolOf(16 * MIB);
    const setBytes = budget.setBytesFor(0);
    const received = ['a', 'b', 'c', 'd'].map((value) => receive(value));
    expect([budget.pooledBytes, buffers.isBorrowed]).toEqual([3.75 * MIB, false]);
    expect(budget.setBytesFor(0)).toBe(setBytes - 3.75 * MIB);
    expect(String(received.map(({ cursor }) => valuesOf(cursor)))).toBe('a,b,c,d');
  });

  it('frees a buffer held by a slow stream without losing its unread messages', async () => {
    using clock = new SkippingClock();
    const { budget, buffers, receive } = poolOf();
    const { memory, cursor } = receive('a');
    await buffers.release(60_000);
    expect(budget.pooledBytes).toBe(memory.byteLength);
    clock.skip(LINGER_MS);
    await buffers.release();
    new Uint8Array(memory).fill(0);
    expect([budget.pooledBytes, buffers.isEmpty, String(valuesOf(cursor))]).toEqual([0, true, 'a']);
  });

  it('copies unread chunks out of a small response when the next response arrives', async () => {
    const { budget, buffers, receive } = poolOf();
    const { memory, cursor } = receive('a', 100_000);
    buffers.allocate(100);
    await buffers.release();
    new Uint8Array(memory).fill(0);
    expect([budget.pooledBytes, String(valuesOf(cursor))]).toEqual([0, 'a']);
  });
});
