import { ByteReader } from '../../../../../lib/kafka/protocol/encoding/ByteReader';
import { ByteWriter } from '../../../../../lib/kafka/protocol/encoding/ByteWriter';
import { field, struct } from '../../../../../lib/kafka/protocol/encoding/struct';
import {
  array,
  int16,
  int64,
  nullableArray,
  nullableString,
  string,
  type Readable,
  type Writable,
} from '../../../../../lib/kafka/protocol/encoding/types';

interface How {
  readonly version?: number;
  readonly isFlexible?: boolean;
}

function hexOf<W>(type: Writable<W>, value: W, { version = 0, isFlexible = false }: How = {}): string {
  const writer = new ByteWriter(version, isFlexible);
  type.write(writer, value);
  return writer.toBuffer().toString('hex');
}

function readHex<T>(type: Readable<T>, hex: string, { version = 0, isFlexible = false }: How = {}): T {
  return type.read(new ByteReader(Buffer.from(hex, 'hex'), version, isFlexible));
}

describe('a field that exists only in some versions', () => {
  const type = struct({
    old: field(int16, { until: 1, fallback: -1 }),
    kept: field(int16),
    late: field(string, { since: 1, fallback: 'none' }),
  });

  it('is written only in those versions', () => {
    const value = { old: 1, kept: 2, late: 'a' };
    expect(hexOf(type, value, { version: 0 })).toBe('00010002');
    expect(hexOf(type, value, { version: 1 })).toBe('00010002000161');
    expect(hexOf(type, value, { version: 2 })).toBe('0002000161');
  });

  it('is read as its fallback value in other versions', () => {
    expect(readHex(type, '00010002', { version: 0 })).toEqual({ old: 1, kept: 2, late: 'none' });
    expect(readHex(type, '0002000161', { version: 2 })).toEqual({ old: -1, kept: 2, late: 'a' });
  });

  it('is written as its fallback if a message leaves it out', () => {
    expect(hexOf(type, { kept: 2 }, { version: 1 })).toBe('ffff000200046e6f6e65');
  });
});

describe('a field that can be null from some version on', () => {
  const type = struct({ name: field(nullableString, { nullableSince: 2, fallback: '' }) });

  it('is written and read as null in that version', () => {
    expect(hexOf(type, { name: null }, { version: 2 })).toBe('ffff');
    expect(readHex(type, 'ffff', { version: 2 })).toEqual({ name: null });
  });

  it('in earlier versions writes its fallback instead of null, and refuses to read null', () => {
    expect(hexOf(type, { name: null }, { version: 1 })).toBe('0000');
    expect(() => readHex(type, 'ffff', { version: 1 })).toThrow('null in name');
  });
});

describe('tagged fields', () => {
  const how = { version: 4, isFlexible: true };
  const type = struct({
    second: field(array(int16), { tag: 5 }),
    first: field(int64, { tag: 0, since: 4, fallback: -1 }),
    plain: field(int16),
  });

  it('are written after the others, ordered by number', () => {
    expect(hexOf(type, { plain: 1, second: [7], first: 2 }, how)).toBe(
      ['0001', '02', '00', '08', '0000000000000002', '05', '03', '020007'].join(''),
    );
  });

  it('are omitted if they equal their fallback value', () => {
    expect(hexOf(type, { plain: 1, second: [], first: -1 }, how)).toBe('000100');
    expect(hexOf(type, { plain: 1 }, how)).toBe('000100');
  });

  it('are left out in versions without them', () => {
    expect(hexOf(type, { plain: 1, first: 2 }, { version: 3, isFlexible: true })).toBe('000100');
    expect(hexOf(type, { plain: 1, first: 2 }, { version: 4 })).toBe('0001');
  });

  it('are skipped if they are unknown', () => {
    expect(readHex(type, '0001' + '02' + '0302ffff' + '0503020007', how)).toEqual({
      plain: 1,
      first: -1,
      second: [7],
    });
  });

  it.each(['000101', '0001010009', '00010105'])('are refused if their size is wrong: %s', (hex) => {
    expect(() => readHex(type, hex, how)).toThrow(RangeError);
  });
});

describe('arrays and strings', () => {
  it('have compact lengths in flexible versions', () => {
    expect(hexOf(array(string), ['a'], { isFlexible: true })).toBe('020261');
    expect(hexOf(array(string), ['a'])).toBe('00000001000161');
    expect(hexOf(nullableArray(string), null, { isFlexible: true })).toBe('00');
    expect(hexOf(nullableArray(string), null)).toBe('ffffffff');
  });

  it.each(['7fffffff', '00000003000161', 'ffffffff'])('are refused if their length is invalid: %s', (hex) => {
    expect(() => readHex(array(string), hex)).toThrow(RangeError);
  });
});

describe('an int64', () => {
  it.each(['7fffffffffffffff', '8000000000000000', 'ffffffffffffffff', '001fffffffffffff'])(
    'of %s is written as it was read',
    (hex) => {
      expect(hexOf(int64, readHex(int64, hex))).toBe(hex);
    },
  );

  it('above 2^53 is still compared correctly', () => {
    expect(readHex(int64, '7fffffffffffffff')).toBeGreaterThan(2 ** 53);
  });
});
