import fc from 'fast-check';

import { MessageCursor } from '../../../../lib/kafka/records/MessageCursor';
import { compress, LZ4, ZSTD } from '../../../support/records/compress';
import { encodeBatch } from '../../../support/records/encodeBatch';
import { POOL_BYTES } from '../../../support/poolBytes';
import { entry, messageSet } from '../support/encodeMessageSet';

interface SetPlan {
  readonly magic: 0 | 1 | 2;
  readonly codec: number;
  readonly valueSizes: readonly number[];
}

const keyOf = (offset: number): Buffer => Buffer.from(`key ${offset}`);
const headerOf = (offset: number): Buffer => Buffer.from(`header ${offset}`);
const valueOf = (offset: number, sizeBytes: number): Buffer => Buffer.alloc(sizeBytes, `${offset},`);

function setOf({ magic, codec, valueSizes }: SetPlan, baseOffset: number): Buffer {
  const messages = valueSizes.map((sizeBytes, offsetDelta) => {
    const offset = baseOffset + offsetDelta;
    const headers = [{ key: 'h', value: headerOf(offset) }];
    return { offset, offsetDelta, key: keyOf(offset), value: valueOf(offset, sizeBytes), headers };
  });
  if (magic === 2) return encodeBatch({ baseOffset, codec, records: messages });
  const inner = messageSet(messages.map((message) => ({ ...message, magic })));
  if (codec === 0) return inner;
  const offset = baseOffset + messages.length - 1;
  return entry({ offset, magic, attributes: codec, value: compress(codec, inner) });
}

function setsOf(plans: readonly SetPlan[]): Buffer {
  let offset = 0;
  return Buffer.concat(
    plans.map((plan) => setOf(plan, (offset += plan.valueSizes.length) - plan.valueSizes.length)),
  );
}

function borrowed(plans: readonly SetPlan[]): { cursor: MessageCursor; response: Buffer } {
  const response = setsOf(plans);
  return { cursor: new MessageCursor(response, 0, 'orders', 0, { isBorrowed: true }), response };
}

const valueSize = fc.oneof({ arbitrary: fc.nat(300), weight: 8 }, fc.integer({ min: 5000, max: 20_000 }));
const plan = fc.record({
  magic: fc.constantFrom<SetPlan['magic']>(0, 1, 2),
  codec: fc.nat(3),
  valueSizes: fc.array(valueSize, { minLength: 1, maxLength: 10 }),
});

describe('an application that changes the bytes of its messages in place', () => {
  /** Returns a cursor whose bytes are a small part of a response, so that `unpin` copies them. */
  function pinning(sets: Buffer, isBorrowed = false): MessageCursor {
    const response = Buffer.concat([sets], 4 * sets.length + POOL_BYTES);
    return new MessageCursor(response.subarray(0, sets.length), 0, 'orders', 0, { isBorrowed });
  }

  it('gets all other messages intact, also if the cursor frees memory meanwhile', () => {
    const plans = fc.array(plan, { minLength: 1, maxLength: 4 });
    fc.assert(
      fc.property(plans, fc.boolean(), fc.nat(5), (sets, isBorrowed, unpinAt) => {
        const cursor = pinning(setsOf(sets), isBorrowed);
        const got: string[] = [];
        while (cursor.advance()) {
          const { value, key, headers } = cursor;
          got.push(String([key, value]));
          for (const bytes of [value, key, headers[0]?.value]) bytes?.fill('#');
          if (got.length % 4 === 0) cursor.dropDecompressed();
          if (got.length <= unpinAt) continue;
          cursor.unpin();
          cursor.unpin();
        }
        const sizes = sets.flatMap(({ valueSizes }) => valueSizes);
        expect(got).toEqual(sizes.map((sizeBytes, at) => String([keyOf(at), valueOf(at, sizeBytes)])));
      }),
      { seed: 1, numRuns: 100 },
    );
  });

  it('is still told if the next batch is corrupt', () => {
    const sets = setsOf([0, 1].map(() => ({ magic: 2, codec: 0, valueSizes: [10, 10] })));
    const cursor = pinning(sets.fill('#', sets.length - 1));
    cursor.advance();
    cursor.value?.fill('#');
    cursor.unpin();
    expect([cursor.advance(), cursor.offset]).toEqual([true, 1]);
    expect(() => cursor.advance()).toThrow(/messages 2 to 3 .* checksum is wrong/);
  });
});

describe('the Buffers read from a response whose memory will be reused', () => {
  it('never change, with any mix of value and lentValue, even after the response is overwritten', () => {
    const lending = fc.array(fc.boolean(), { minLength: 1, maxLength: 20 });
    fc.assert(
      fc.property(fc.array(plan, { maxLength: 8 }), lending, fc.nat(60), (plans, lends, unpinAt) => {
        const { cursor, response } = borrowed(plans);
        const kept: (Buffer | null | undefined)[][] = [];
        while (cursor.advance()) {
          const isLent = lends[kept.length % lends.length] === true;
          const value = isLent ? Buffer.from(cursor.lentValue ?? []) : cursor.value;
          kept.push([cursor.key, value, cursor.headers[0]?.value]);
          if (kept.length !== unpinAt) continue;
          cursor.unpin();
          response.fill(0);
        }
        expect(cursor.isDone).toBe(true);
        response.fill(0);
        const expected = plans
          .flatMap(({ magic, valueSizes }) => valueSizes.map((sizeBytes) => ({ magic, sizeBytes })))
          .map(({ magic, sizeBytes }, at) => [
            keyOf(at),
            valueOf(at, sizeBytes),
            magic === 2 ? headerOf(at) : '',
          ]);
        expect(kept.map(String)).toEqual(expected.map(String));
      }),
      { numRuns: 60 },
    );
  });

  it('keep only the messages around them in memory', () => {
    const valueSizes = Array.from({ length: 1000 }, () => 1000);
    const { cursor } = borrowed([{ magic: 2, codec: 0, valueSizes }]);
    const buffers = new Set<ArrayBufferLike | undefined>();
    while (cursor.advance()) buffers.add(cursor.value?.buffer);
    expect(buffers.size).toBeLessThan(20);
    expect(Math.max(...[...buffers].map((buffer) => buffer?.byteLength ?? Infinity))).toBe(65_536);
  });

  it.each([LZ4, ZSTD])(
    'share one decompression buffer for all sets of codec %d, as long as only lentValue is used',
    (codec) => {
      const plans = Array.from({ length: 6 }, (): SetPlan => ({ magic: 2, codec, valueSizes: [5000, 5000] }));
      const outputsOf = (field: 'value' | 'lentValue'): number => {
        const { cursor } = borrowed(plans);
        const values: (Buffer | null)[] = [];
        while (cursor.advance()) if (cursor.key !== null) values.push(cursor[field]);
        // Separate outputs may lie in one block of Node's pool.
        const places = values.map((one) =>
          values.findIndex((other) => other?.buffer === one?.buffer && other?.byteOffset === one?.byteOffset),
        );
        return new Set(places).size / 2; // two values per set
      };
      expect(outputsOf('value')).toBe(6);
      // The first one has no room for a larger set.
      expect(outputsOf('lentValue')).toBeLessThanOrEqual(2);
    },
  );
});
