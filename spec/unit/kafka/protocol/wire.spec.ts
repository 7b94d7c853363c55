import fc from 'fast-check';

import { ConnectorError } from '../../../../lib/common/errors';
import { ByteReader, ByteWriter } from '../../../../lib/kafka/protocol/wire';

function written(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter();
  write(writer);
  return writer.toBuffer();
}

function thrownBy(action: () => unknown): unknown {
  try {
    action();
  } catch (error) {
    return error;
  }
  return undefined;
}

describe('ByteWriter', () => {
  it('writes numbers in network byte order', () => {
    const bytes = written((writer) => {
      writer.int8(-2);
      writer.int16(0x0102);
      writer.int32(-3);
      writer.int64(2 ** 40 + 5);
    });

    expect(bytes.toString('hex')).toBe('fe' + '0102' + 'fffffffd' + '0000010000000005');
  });

  it.each([
    [5, '05'],
    [300, 'ac02'],
  ])('writes the varint %s also where its buffer has to grow', (value, hex) => {
    const bytes = written((writer) => {
      for (let n = 0; n < 1_100; n += 1) writer.uvarint(value);
    });

    expect(bytes.toString('hex')).toBe(hex.repeat(1_100));
  });

  it('writes every safe int64 as two halves', () => {
    fc.assert(
      fc.property(fc.maxSafeInteger(), (value) => {
        const bytes = written((writer) => writer.int64(value));

        expect(bytes.readBigInt64BE(0)).toBe(BigInt(value));
        expect(new ByteReader(bytes, 'Spec v0').int64()).toBe(value === 0 ? 0 : value);
      }),
      { examples: [[-1], [-2], [-1000], [0], [Number.MAX_SAFE_INTEGER], [Number.MIN_SAFE_INTEGER]] },
    );
  });

  it('rejects an int64 that is not exact', () => {
    expect(() => written((writer) => writer.int64(2 ** 53))).toThrow(RangeError);
    expect(() => written((writer) => writer.int64(0.5))).toThrow(RangeError);
  });

  it('counts the bytes of a string, not its characters', () => {
    expect(written((writer) => writer.string('grüße €')).readInt16BE(0)).toBe(11);
  });

  it('writes null as length -1', () => {
    expect(written((writer) => writer.nullableString(null)).toString('hex')).toBe('ffff');
  });

  it('grows as needed, and fills in lengths afterwards', () => {
    const text = 'x'.repeat(1000);
    const bytes = written((writer) => {
      writer.int32(0);
      for (let i = 0; i < 10; i++) writer.string(text);
      writer.setInt32(writer.length - 4, 0);
    });

    expect(bytes).toHaveLength(4 + 10 * 1002);
    expect(bytes.readInt32BE(0)).toBe(10 * 1002);
  });

  it('rejects a string that is too long', () => {
    expect(() => written((writer) => writer.string('€'.repeat(11_000)))).toThrow('33000 bytes');
  });
});

describe('ByteReader', () => {
  it('reads back what was written', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 50 }), fc.integer(), (text, number) => {
        const bytes = written((writer) => {
          writer.string(text);
          writer.nullableString(text);
          writer.nullableString(null);
          writer.int32(number | 0);
        });
        const reader = new ByteReader(bytes, 'Spec v0');

        expect([reader.string(), reader.nullableString(), reader.nullableString(), reader.int32()]).toEqual([
          text,
          text,
          null,
          number | 0,
        ]);
        reader.end();
      }),
    );
  });

  it('returns bytes as a view, and null as an empty one', () => {
    const bytes = Buffer.from([0, 0, 0, 2, 7, 8, 0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0]);
    const reader = new ByteReader(bytes, 'Spec v0');
    const first = reader.bytes();

    expect([...first]).toEqual([7, 8]);
    expect(first.buffer).toBe(bytes.buffer);
    expect(reader.bytes()).toHaveLength(0);
    expect(reader.bytes()).toHaveLength(0);
  });

  it.each<[string, string, (reader: ByteReader) => unknown]>([
    ['a truncated int8', '', (reader) => reader.int8()],
    ['a truncated int16', '00', (reader) => reader.int16()],
    ['a truncated int32', '000000', (reader) => reader.int32()],
    ['a truncated int64', '00000000000000', (reader) => reader.int64()],
    ['an int64 beyond the safe integers', '0020000000000000', (reader) => reader.int64()],
    ['the most negative int64', '8000000000000000', (reader) => reader.int64()],
    ['a truncated string', '000341', (reader) => reader.string()],
    ['a null string', 'ffff', (reader) => reader.string()],
    ['a string of negative length', 'fffe', (reader) => reader.nullableString()],
    ['truncated bytes', '0000000341', (reader) => reader.bytes()],
    ['bytes of negative length', 'fffffffe', (reader) => reader.bytes()],
    ['bytes of the greatest possible length', '7fffffff', (reader) => reader.bytes()],
    ['an array of negative count', 'ffffffff', (reader) => reader.array(1, () => 0)],
    ['an array with more entries than bytes', '0000000300', (reader) => reader.array(1, () => 0)],
    ['an array of the greatest possible count', '7fffffff', (reader) => reader.array(8, () => 0)],
    ['bytes left over', '00', (reader) => reader.end()],
  ])('throws BROKER_ERROR for %s', (_name, hex, read) => {
    const error = thrownBy(() => read(new ByteReader(Buffer.from(hex, 'hex'), 'Spec v7', 'host:9092')));

    expect(ConnectorError.is(error)).toBe(true);
    expect(error).toMatchObject({ code: 'BROKER_ERROR', context: { broker: 'host:9092' } });
    expect(String(error)).toContain('truncated or malformed response to Spec v7');
  });

  it('reads an array of no entries', () => {
    expect(new ByteReader(Buffer.alloc(4), 'Spec v0').array(1, () => 0)).toEqual([]);
  });
});
