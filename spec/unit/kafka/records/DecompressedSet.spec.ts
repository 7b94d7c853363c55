import { gunzipSync } from 'node:zlib';

import fc from 'fast-check';

import { codecsWith } from '../../../../lib/kafka/compression/codecs';
import { MessageCursor } from '../../../../lib/kafka/records/MessageCursor';
import { encodeBatch } from '../../../support/records/encodeBatch';
import { POOL_BYTES } from '../../../support/poolBytes';
import { GZIP, messageSet, wrapper } from '../support/encodeMessageSet';

describe.each([0, 1, 2] as const)('a compressed set of format %d', (magic) => {
  function setOf(values: readonly Buffer[], baseOffset = 0): Buffer {
    if (magic === 2) {
      return encodeBatch({
        baseOffset,
        codec: GZIP,
        records: values.map((value, offsetDelta) => ({ offsetDelta, value })),
      });
    }
    const inner = values.map((value, index) => ({ offset: baseOffset + index, magic, value }));
    return wrapper({ offset: baseOffset + values.length - 1, magic }, messageSet(inner));
  }

  function open(records: Buffer, from: number, allowedBytes: number) {
    const response = Buffer.concat([records], 4 * records.length);
    const gzip = jest.fn((bytes: Buffer) => gunzipSync(bytes));
    const cursor = new MessageCursor(response.subarray(0, records.length), from, 'orders', 0, {
      codecs: codecsWith({ gzip }),
      memory: { allowedBytes: () => allowedBytes, keep: () => undefined },
    });
    return { cursor, gzip, response };
  }

  const large = setOf(Array.from({ length: 200 }, (_, n) => Buffer.alloc(1000, n)));

  it('yields the same messages with any memory limit and start offset, even after dropDecompressed or unpin', () => {
    const sizes = fc.array(fc.nat(200), { minLength: 1, maxLength: 40, size: 'max' });
    fc.assert(
      fc.property(sizes, fc.nat(400), fc.nat(20), fc.nat(40), (lengths, allowedBytes, from, unpinAt) => {
        const values = lengths.map((length, n) => Buffer.alloc(length, n));
        const { cursor, response } = open(
          Buffer.concat([setOf(values), setOf(values, values.length)]),
          from,
          allowedBytes,
        );
        const got: unknown[] = [];
        for (let step = 0; cursor.advance(); step += 1) {
          got.push([cursor.offset, cursor.value?.toString('hex')]);
          if (step % 7 === from) cursor.dropDecompressed();
          if (step !== unpinAt) continue;
          cursor.unpin();
          response.fill(0);
        }
        expect(got).toEqual([...values, ...values].map((value, n) => [n, value.toString('hex')]).slice(from));
      }),
    );
  });

  it('is decompressed once if it fits in memory, even if it is copied out of its response', () => {
    const { cursor, gzip } = open(large, 0, 1e6);
    while (cursor.advance()) cursor.unpin();
    expect(gzip).toHaveBeenCalledTimes(1);
  });

  it('is decompressed at most 16 times with a memory limit of 0, and no message retains a large buffer', () => {
    const { cursor, gzip } = open(large, 0, 0);
    const sizes: number[] = [];
    while (cursor.advance()) sizes.push(cursor.value?.buffer.byteLength ?? Infinity);
    expect(sizes).toHaveLength(200);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(POOL_BYTES);
    expect(gzip.mock.calls.length).toBeLessThanOrEqual(16);
  });

  it('is not decompressed again for the parts before the first offset', () => {
    const { cursor, gzip } = open(large, 150, 0);
    cursor.advance();
    expect(cursor.offset).toBe(150);
    expect(gzip).toHaveBeenCalledTimes(1);
  });
});
