import fc from 'fast-check';

import type { Message } from '../../../../lib';
import { packError, unpackError } from '../../../../lib/stream/thread/packedError';
import { pack, unpack } from '../../../../lib/stream/thread/packedMessages';

const AT = { topic: 'orders', partition: 3 };

describe('packed messages', () => {
  const field = fc.option(fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes)));
  const message: fc.Arbitrary<Message> = fc
    .record({
      offset: fc.maxSafeNat(),
      highWatermark: fc.maxSafeInteger(),
      timestamp: fc.option(fc.maxSafeInteger()),
      timestampType: fc.constantFrom(null, 'create' as const, 'append' as const),
      key: field,
      value: field,
      headers: fc.array(fc.record({ key: fc.string(), value: field }), { maxLength: 3 }),
    })
    .map((fields) => ({ ...AT, ...fields }));

  it('keep every field, and tell null from empty', () => {
    fc.assert(
      fc.property(fc.array(message), (messages) => {
        expect(unpack(pack(AT, messages))).toEqual(messages);
      }),
      { seed: 1 },
    );
  });

  it('contain only their own bytes, not the rest of the underlying buffer', () => {
    const [sample] = fc.sample(message, { seed: 1, numRuns: 1 }) as [Message];
    const value = Buffer.alloc(100_000).subarray(500, 509);
    expect(pack(AT, [{ ...sample, key: null, headers: [], value }]).bytes.buffer.byteLength).toBe(9);
  });
});

describe('a packed error', () => {
  const sent = (thrown: unknown): unknown => unpackError(structuredClone(packError(thrown)));

  it('keeps its name, message, stack, cause and the properties that can be cloned', () => {
    const cause = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
    const error = Object.assign(new TypeError('failed', { cause }), { status: 503, retry: () => 1 });
    const received = sent(error);
    expect(received).toMatchObject({ name: 'TypeError', message: 'failed', stack: error.stack, status: 503 });
    expect(received).toHaveProperty('cause.code', 'ECONNREFUSED');
    expect(received).not.toHaveProperty('retry');
  });

  it('keeps the errors of an AggregateError, whose own message may be empty', () => {
    expect(sent(new AggregateError([new Error('refused')]))).toHaveProperty('errors.0.message', 'refused');
  });

  it('may be its own cause', () => {
    const error = new Error('again');
    error.cause = error;
    expect(sent(error)).toHaveProperty('cause.cause.message', 'again');
  });

  it.each([
    ['text', 'text'],
    [undefined, undefined],
    [{ code: 5 }, { code: 5 }],
    [Symbol('odd'), 'Symbol(odd)'],
  ])('may be any value, such as %p', (thrown, received) => {
    expect(sent(thrown)).toEqual(received);
  });
});
