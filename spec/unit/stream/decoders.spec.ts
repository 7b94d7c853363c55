import type { Decoder, Message } from '../../../lib/common/types';
import { MessageCursor } from '../../../lib/kafka/records/MessageCursor';
import { decoders, MessageDecoder, withPromiseGuards } from '../../../lib/stream/decoders';
import { encodeBatch } from '../../support/records/encodeBatch';

const AT = { topic: 'orders', partition: 0, offset: 7, field: 'value' } as const;

describe('decoders', () => {
  const bytes = Buffer.from('{"käse":1}');

  it('return a view, or a copy that does not change with the original', () => {
    const source = Buffer.from(bytes);
    const view = decoders.view(source, AT);
    const copy = decoders.copy(source, AT);
    source.fill(0);
    expect(view).toBe(source);
    expect(copy).toEqual(bytes);
  });

  it('return text and JSON', () => {
    expect(decoders.utf8(bytes, AT)).toBe('{"käse":1}');
    expect(decoders.json(bytes, AT)).toEqual({ käse: 1 });
    expect(decoders.utf8(Buffer.alloc(0), AT)).toBe('');
    expect(() => decoders.json(Buffer.alloc(0), AT)).toThrow(SyntaxError);
  });
});

describe('decoders.json', () => {
  interface Order {
    readonly id: number;
  }
  const isOrder = (value: unknown): value is Order => typeof (value as Partial<Order>).id === 'number';
  /** Infers the type as `createMessageStreams` does. */
  const decoded = <V = Buffer>(decoder: Decoder<V>, text = '{"id":7}'): V => decoder(Buffer.from(text), AT);

  it.each([
    ['Latin-1', Buffer.from('{"id":7,"name":"Müller"}', 'latin1')],
    ['a character that is cut off', Buffer.from([0x22, 0xe2, 0x82, 0x22])],
  ])('refuses bytes that are not UTF-8, such as %s, where decoders.utf8 replaces them', (_, bytes) => {
    for (const decoder of [decoders.json, decoders.json(isOrder)])
      expect(() => decoder(bytes, AT)).toThrow('not valid UTF-8');
    expect(decoders.utf8(bytes, AT)).toContain('\uFFFD');
  });

  it('takes a real U+FFFD, and does not check the bytes around a view', () => {
    expect(decoded(decoders.json, '"\uFFFD"')).toBe('\uFFFD');
    expect(decoders.json(Buffer.from([0xff, 0x34, 0x32, 0xff]).subarray(1, 3), AT)).toBe(42);
  });

  it('takes the string that a decoder has converted from another encoding', () => {
    const fromLatin1 = (bytes: Buffer): string => decoders.json<string>(bytes.toString('latin1'));
    expect(fromLatin1(Buffer.from('"Müller"', 'latin1'))).toBe('Müller');
  });

  it('refuses a byte order mark by name', () => {
    for (const decoder of [decoders.json, decoders.json(isOrder)])
      expect(() => decoded<unknown>(decoder, '\uFEFF{"id":7}')).toThrow('begins with a byte order mark');
  });

  it('returns the type that is stated or checked, and otherwise unknown', () => {
    expect(decoded(decoders.json<Order>).id).toBe(7);
    expect(decoded(decoders.json<Order>()).id).toBe(7);
    expect(decoded(decoders.json(isOrder)).id).toBe(7);
    expect(decoded(decoders.json as Decoder<Order>).id).toBe(7);
    // @ts-expect-error The value is unknown.
    expect(decoded(decoders.json).id).toBe(7);
    // @ts-expect-error An order has no name.
    expect(decoded(decoders.json<Order>).name).toBeUndefined();
  });

  it('fails unless the check returns true', () => {
    expect(() => decoded(decoders.json(isOrder), '{}')).toThrow('does not pass the check');
    expect(() => decoded(decoders.json(isOrder), 'null')).toThrow(TypeError);
    const later = (): boolean => Promise.resolve(false) as never;
    expect(() => decoded(decoders.json(later))).toThrow('returns true or false');
    expect(() => decoders.json({} as never)).toThrow('takes a function');
  });

  it.each<[string, unknown]>([
    ['{"id":9007199254740993}', { id: 9007199254740993n }],
    ['[1234567890123456789, 1234567890123456790]', [1234567890123456789n, 1234567890123456790n]],
    ['9007199254740993', 9007199254740993n],
    ['-9007199254740993', -9007199254740993n],
    ['[9007199254740991,-9007199254740991,9007199254740992]', [2 ** 53 - 1, 1 - 2 ** 53, 2n ** 53n]],
    [`1${'0'.repeat(400)}`, 10n ** 400n],
    [
      '[9007199254740992.0,9007199254740992e0,1e21,0.1234567890123456]',
      [2 ** 53, 2 ** 53, 1e21, 0.1234567890123456],
    ],
    [
      String.raw`["9007199254740993","\":9007199254740993,","\\",9007199254740993,"12n"]`,
      ['9007199254740993', '":9007199254740993,', '\\', 9007199254740993n, '12n'],
    ],
    [
      '{"9007199254740993":{"12n":[9007199254740993]}}',
      { '9007199254740993': { '12n': [9007199254740993n] } },
    ],
  ])('returns bigints only for integers that a number may round (%#)', (text, value) => {
    expect(decoded(decoders.json, text)).toEqual(value);
  });

  it('keeps __proto__ as an ordinary key beside a bigint', () => {
    const value = decoded(decoders.json<object>, '{"__proto__":{"id":9007199254740993}}');
    expect(Object.entries(value)).toEqual([['__proto__', { id: 9007199254740993n }]]);
    expect('id' in value).toBe(false);
  });

  it.each(['{9007199254740993:1}', '[9007199254740993,]', '[09007199254740993]'])(
    'refuses %s as JSON.parse does',
    (text) => {
      expect(() => decoded(decoders.json, text)).toThrow(SyntaxError);
    },
  );

  it('reads a string of 10 MB that has many digits', () => {
    expect(decoded(decoders.json<string>, `"${'1'.repeat(10_000_000)}"`)).toHaveLength(10_000_000);
  });

  it('says if a value that the check rejects contains a bigint', () => {
    const isEven = (value: unknown): boolean => (value as Order).id % 2 === 0;
    const large = '{"id":9007199254740993}';
    expect(() => decoded(decoders.json(isOrder), large)).toThrow('contains a bigint');
    expect(() => decoded(decoders.json(isEven), large)).toThrow(/contains a bigint.*Cannot mix BigInt/);
    expect(() => decoded(decoders.json(isEven))).toThrow(/check of decoders.json$/);
  });
});

describe('decoders.borrowing', () => {
  const ORIGIN = { topic: 'orders', partition: 0, highWatermark: 1 };
  const records = [{ offsetDelta: 0, key: Buffer.from('key'), value: Buffer.from('value') }];

  function read<K, V>(decoder: MessageDecoder<K, V>): Message<K, V> {
    const response = encodeBatch({ baseOffset: 0, records });
    const cursor = new MessageCursor(response, 0, 'orders', 0, { isBorrowed: true });
    cursor.advance();
    const message = decoder.read(ORIGIN, cursor);
    response.fill('#');
    return message;
  }

  it('passes uncopied response bytes only to the borrowing decoder, and never to a message kept undecoded', () => {
    const keeping = (bytes: Buffer): Buffer[] => [bytes];
    const borrowing = decoders.borrowing(keeping);
    const texts = ({ key, value }: Message<unknown, unknown>): string[] => [key, value].map(String);
    const forKeys = new MessageDecoder({ keyDecoder: borrowing, valueDecoder: keeping });
    const forValues = new MessageDecoder({ keyDecoder: keeping, valueDecoder: borrowing });
    expect(texts(read(forKeys))).toEqual(['###', 'value']);
    expect(texts(read(forValues))).toEqual(['key', '#####']);
    for (const { raw } of [forKeys, forValues]) expect(texts(read(raw))).toEqual(['key', 'value']);
  });

  it.each<[string, Decoder<unknown>]>([
    ['a promise', () => Promise.reject(new Error('too late'))],
    ['a view', decoders.view],
    ['a view', (bytes) => new DataView(bytes.buffer, bytes.byteOffset + 4, 1)],
  ])('throws CONFIG_INVALID if the decoder returns %s', (what, decode) => {
    const reading = (): unknown => read(new MessageDecoder({ valueDecoder: decoders.borrowing(decode) }));
    expect(reading).toThrow(`must not return ${what}`);
    expect(reading).toThrow(expect.objectContaining({ code: 'CONFIG_INVALID' }) as Error);
  });

  it('accepts a result that shares a buffer with the input but does not overlap it', () => {
    const pool = Buffer.from('abab');
    expect(String(decoders.borrowing(() => pool.subarray(2))(pool.subarray(0, 2), AT))).toBe('ab');
  });

  it('accepts only a synchronous function', () => {
    expect(() => decoders.borrowing(async () => await Promise.resolve(1))).toThrow('use decoders.awaited');
    expect(() => decoders.borrowing(decoders.awaited(String) as never)).toThrow('use decoders.awaited');
    expect(() => decoders.borrowing('utf8' as never)).toThrow('takes a function');
  });
});

describe('a plain decoder', () => {
  const read = (result: unknown): unknown =>
    (withPromiseGuards({ valueDecoder: () => result }).valueDecoder as Decoder<unknown>)(Buffer.of(), AT);

  it("is refused if it returns a promise, also a library's, whose work is not started", () => {
    const then = jest.fn();
    for (const promise of [Promise.resolve(1), { then }])
      expect(() => read(promise)).toThrow('the value decoder returns a promise');
    expect(then).not.toHaveBeenCalled();
  });

  it('may return data with a field named then', () => {
    expect(read({ then: 'later' })).toEqual({ then: 'later' });
  });
});

it('a message is a plain object', () => {
  const raw = {
    topic: 'orders',
    partition: 1,
    offset: 2,
    key: null,
    value: Buffer.from('v'),
    highWatermark: 3,
    timestamp: 4,
    timestampType: 'create',
    headers: [],
  } as const;
  const message = new MessageDecoder({}).decode(raw);
  expect([message, Object.getPrototypeOf(message)]).toStrictEqual([raw, Object.prototype]);
});
