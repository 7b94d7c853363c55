import fc from 'fast-check';

import { ByteReader } from '../../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../../lib/kafka/protocol/encoding/ByteWriter';

function written(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter();
  write(writer);
  return writer.toBuffer();
}

const readerOf = (hex: string): ByteReader => new ByteReader(Buffer.from(hex, 'hex'));

describe('a varint', () => {
  it.each([
    [0, '00'],
    [127, '7f'],
    [128, '8001'],
    [300, 'ac02'],
    [2 ** 32 - 1, 'ffffffff0f'],
  ])('of %d is %s, also where the buffer has to grow', (value, hex) => {
    const bytes = written((writer) => {
      for (let n = 0; n < 1_100; n += 1) writer.unsignedVarint(value);
    });

    expect(bytes.toString('hex')).toBe(hex.repeat(1_100));
    expect(readerOf(hex).unsignedVarint()).toBe(value);
  });
});

describe('an int64', () => {
  it('is exact up to 2^53-1', () => {
    fc.assert(
      fc.property(fc.maxSafeInteger(), (value) => {
        const bytes = written((writer) => writer.int64(value));

        expect(bytes.readBigInt64BE(0)).toBe(BigInt(value));
        expect(new ByteReader(bytes).int64()).toBe(value);
      }),
      { examples: [[-1], [-1000], [0], [Number.MAX_SAFE_INTEGER], [Number.MIN_SAFE_INTEGER]] },
    );
  });

  it.each([
    ['0020000000000000', Infinity],
    ['7fffffffffffffff', Infinity],
    ['ffe0000000000000', -Infinity],
    ['8000000000000000', -Infinity],
  ])('of %s is read as %d', (hex, value) => {
    expect(readerOf(hex).int64()).toBe(value);
  });

  it.each([0.5, NaN])('cannot be %d', (value) => {
    expect(() => written((writer) => writer.int64(value))).toThrow(RangeError);
  });
});

describe('ByteWriter', () => {
  it('counts the bytes of a string, not its characters', () => {
    expect(written((writer) => writer.string('grüße €')).readInt16BE(0)).toBe(11);
    expect(() => written((writer) => writer.string('€'.repeat(11_000)))).toThrow('33000 bytes');
  });

  it('keeps everything in order, even large parts', () => {
    const sizes = fc.oneof(fc.nat(600), fc.integer({ min: 4000, max: 9000 }));
    fc.assert(
      fc.property(fc.array(sizes, { maxLength: 12 }), (all) => {
        const pieces = all.map((size, index) => Buffer.alloc(size, index + 1));
        const reader = new ByteReader(written((writer) => pieces.forEach((piece) => writer.bytes(piece))));

        expect(pieces.filter((piece) => !reader.bytes().equals(piece))).toEqual([]);
        expect(reader.remainingBytes).toBe(0);
      }),
    );
  });
});

describe('ByteReader', () => {
  it.each<[string, string, (reader: ByteReader) => unknown]>([
    ['1 bytes expected', '', (reader) => reader.int8()],
    ['2 bytes expected', '00', (reader) => reader.int16()],
    ['4 bytes expected', '000000', (reader) => reader.int32()],
    ['8 bytes expected', '00000000000000', (reader) => reader.int64()],
    ['16 bytes expected', '00', (reader) => reader.uuid()],
    ['a varint with too many bytes', '808080808001', (reader) => reader.unsignedVarint()],
    ['3 bytes expected', '000341', (reader) => reader.string()],
    ['null instead of a string', 'ffff', (reader) => reader.string()],
    ['string length -2', 'fffe', (reader) => reader.nullableString()],
    ['length -2', 'fffffffe', (reader) => reader.bytes()],
    ['2147483647 bytes expected', '7fffffff', (reader) => reader.bytes()],
    ['array of -1 entries', 'ffffffff', (reader) => reader.array(1, () => 0)],
    ['array of -2 entries', 'fffffffe', (reader) => reader.nullableArray(1, () => 0)],
    ['array of 2 entries, 3 bytes left', '00000002000000', (reader) => reader.array(2, () => 0)],
  ])('throws "%s" for "%s"', (why, hex, read) => {
    expect(() => read(readerOf(hex))).toThrow(RangeError);
    expect(() => read(readerOf(hex))).toThrow(why);
  });
});
