import { MessageCursor, type MessageCursorOptions } from '../../../../lib/kafka/records/MessageCursor';
import { connectorErrorOf } from '../../../support/connectorErrorOf';
import { encodeBatch } from '../../../support/records/encodeBatch';
import { CODEC_NUMBERS } from '../compression/support/inflate';

/** Batches of the same size have different contents, so that a reused view of the decoder's memory would show. */
const textsOf = (name: string, sizes: readonly number[]): string[] =>
  sizes.flatMap((size, at) => [`${name}${at}a`.padEnd(size), `${name}${at}b`.padEnd(size)]);

describe.each(Object.entries(CODEC_NUMBERS))('small batches with %s', (_, codec) => {
  /** Returns a cursor over batches of two messages. */
  function cursorOf(texts: readonly string[], options?: MessageCursorOptions): MessageCursor {
    const batches = Array.from({ length: texts.length / 2 }, (_, at) => {
      const records = [0, 1].map((n) => ({ offsetDelta: n, value: Buffer.from(texts[2 * at + n] ?? '') }));
      return encodeBatch({ baseOffset: 2 * at, codec, records });
    });
    return new MessageCursor(Buffer.concat(batches), 0, 'orders', 0, options);
  }

  it('keep their values while cursors take turns, also at the size where they stop being small', () => {
    const sizes = Array.from({ length: 60 }, (_, at) => (at % 2 === 0 ? 100 : 1000 + (at >> 1)));
    const texts = ['x', 'y'].map((name) => textsOf(name, sizes));
    const readers = texts.map((own) => ({ cursor: cursorOf(own), kept: [] as (Buffer | null)[] }));
    while (readers.every(({ cursor }) => cursor.advance()))
      for (const { cursor, kept } of readers) kept.push(cursor.value);

    expect(readers.map(({ kept }) => kept.map(String))).toEqual(texts);
  });

  it('share blocks of 8 KiB, which the memory limit neither counts nor trims', () => {
    const keep = jest.fn();
    const cursor = cursorOf(textsOf('x', Array<number>(100).fill(100)), {
      memory: { allowedBytes: () => 0, keep },
    });
    const blocks = new Set<ArrayBufferLike | undefined>();
    while (cursor.advance()) blocks.add(cursor.value?.buffer);

    expect(blocks.size).toBeLessThanOrEqual(4);
    expect(new Set(Array.from(blocks, (block) => block?.byteLength))).toEqual(new Set([8192]));
    expect(keep).not.toHaveBeenCalled();
  });

  it('do not keep the memory of a large batch before them counted', () => {
    const keep = jest.fn();
    const cursor = cursorOf(textsOf('x', [5000, 100]), { memory: { allowedBytes: () => Infinity, keep } });
    while (cursor.offset < 2) cursor.advance();

    expect(keep.mock.calls.map(([bytes]) => bytes !== 0)).toEqual([true, false]);
  });

  it('report a detached block instead of damage, and other cursors get a new one', () => {
    const texts = textsOf('x', [100]);
    // The block is not protected until a value is shared, so fill it until a new one has begun.
    let cursor: MessageCursor;
    do (cursor = cursorOf(texts)).advance();
    while (cursor.source.isShared);
    const block = cursor.lentValue?.buffer as ArrayBuffer;
    structuredClone(block, { transfer: [block] });

    expect(connectorErrorOf(() => cursor.advance())).toMatchObject({ code: 'CONFIG_INVALID' });
    const other = cursorOf(texts);
    expect([other.advance(), String(other.value)]).toEqual([true, texts[0]]);
  });
});
