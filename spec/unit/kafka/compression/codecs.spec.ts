import {
  builtInCodecs,
  codecName,
  type CodecName,
  type Codecs,
  codecsWith,
  type Decompressor,
  codecProblems,
  inflaterOf,
  isTooLarge,
} from '../../../../lib/kafka/compression/codecs';
import { keywords, withKeywords } from '../../../support/keywords';
import { AMPLE_BYTES, CODEC_NUMBERS, errorOf } from './support/inflate';
import { vectors, vectorsOf } from './support/vectors';

const NAMES = Object.keys(CODEC_NUMBERS) as CodecName[];

/** Decompresses with an application's codec. */
function inflateWith(
  name: CodecName,
  codec: Decompressor,
  compressed: Buffer,
  { magic = 2, maxBytes = AMPLE_BYTES }: { magic?: 0 | 1 | 2; maxBytes?: number } = {},
): Buffer | undefined {
  return inflaterOf(codecsWith({ [name]: codec }), CODEC_NUMBERS[name], magic)?.(compressed, maxBytes);
}

/** The first vector of a codec whose plain text is `kafka`. */
function short(name: CodecName): Buffer {
  return (
    vectorsOf(name).find(({ plain, magic }) => plain.toString() === 'kafka' && magic === 2)?.compressed ??
    Buffer.alloc(0)
  );
}

describe('codecs', () => {
  it('are numbered as in the attributes of messages', () => {
    expect([0, 1, 2, 3, 4, 5, 7].map(codecName)).toEqual([
      'none',
      'gzip',
      'snappy',
      'lz4',
      'zstd',
      'number 5',
      'number 7',
    ]);
  });

  it.each([-1, 0, 5, 6, 7])('do not include number %p', (codec) => {
    expect(inflaterOf(builtInCodecs, codec, 2)).toBeNull();
  });

  it('are built in unless the application provides its own', () => {
    const own = (): Uint8Array => new Uint8Array();

    expect(codecsWith({})).toEqual(builtInCodecs);
    expect(codecsWith({ zstd: own })).toEqual({ ...builtInCodecs, zstd: own });
    expect(codecsWith({ zstd: undefined } as unknown as Partial<Codecs>)).toEqual(builtInCodecs);
    expect(Object.isFrozen(builtInCodecs)).toBe(true);
  });

  it('are valid if they are functions with known names', () => {
    for (const right of [undefined, {}, builtInCodecs, { lz4: () => 1 }, { lz4: undefined }]) {
      expect(codecProblems(right)).toEqual([]);
    }
  });

  it.each([null, 5, 'snappy', true, [], () => 1])('must be an object, not %p', (given) => {
    expect(codecProblems(given)).toEqual([withKeywords('codecs … an object')]);
  });

  it('are rejected with all of their errors', () => {
    expect(codecProblems({ snapy: () => 1, lz4: 'lz4', zstd: null, gzip: () => 1 })).toEqual([
      withKeywords('gzip, snappy, lz4, zstd … "snapy"'),
      withKeywords('codecs.lz4 … function … "lz4"'),
      withKeywords('codecs.zstd … function … null'),
    ]);
  });
});

describe("an application's codec", () => {
  it.each(vectors)('decompresses $codec: $name', ({ codec: name, magic, compressed, plain }) => {
    let calls = 0;
    const codec: Decompressor = (bytes, maxBytes) => {
      calls++;
      // A plain Uint8Array, as WebAssembly returns it.
      return Uint8Array.from(builtInCodecs[name](bytes, maxBytes));
    };

    expect(
      inflateWith(name, codec, compressed, { magic, maxBytes: Math.max(plain.length, 1) })?.equals(plain),
    ).toBe(true);
    expect(calls > 0 || plain.length === 0).toBe(true);
  });

  it.each(NAMES.filter((name) => name !== 'lz4' && name !== 'snappy'))(
    'receives the whole set for %s',
    (name) => {
      const codec = jest.fn<Uint8Array, [Buffer, number]>(() => Buffer.from('plain'));

      expect(inflateWith(name, codec, short(name), { maxBytes: 77 })?.toString()).toBe('plain');
      expect(codec.mock.calls).toEqual([[short(name), 77]]);
    },
  );

  it('receives each raw snappy block with the rest of the limit', () => {
    const codec = jest.fn<Uint8Array, [Buffer, number]>((block) => Buffer.from(`<${block.length}>`));
    const sized = (size: number): Buffer =>
      Buffer.concat([Buffer.from([0, 0, 0, size]), Buffer.alloc(size, size)]);
    const header = short('snappy').subarray(0, 16);
    const stream = Buffer.concat([header, sized(3), sized(12), header, sized(4)]);

    expect(inflateWith('snappy', codec, stream, { maxBytes: 100 })?.toString()).toBe('<3><12><4>');
    expect(codec.mock.calls).toEqual([
      [Buffer.alloc(3, 3), 100],
      [Buffer.alloc(12, 12), 97],
      [Buffer.alloc(4, 4), 93],
    ]);
  });

  it('receives an lz4 frame with a corrected header checksum, while the set stays unchanged', () => {
    const [old] = vectorsOf('lz4').filter(({ magic, plain }) => magic === 0 && plain.toString() === 'kafka');
    const compressed = old?.compressed ?? Buffer.alloc(0);
    const before = Buffer.from(compressed);
    const codec = jest.fn<Uint8Array, [Buffer, number]>(builtInCodecs.lz4);

    expect(() => builtInCodecs.lz4(compressed, 5)).toThrow('wrong header checksum');
    expect(inflateWith('lz4', codec, compressed, { magic: 0 })?.toString()).toBe('kafka');
    expect(codec.mock.calls[0]?.[0]).toEqual(short('lz4'));
    expect(compressed).toEqual(before);
  });

  it('is not called for an lz4 frame with a wrong header checksum', () => {
    const codec = jest.fn<Uint8Array, [Buffer, number]>(() => Buffer.alloc(1));
    const wrong = Buffer.from(short('lz4'));
    wrong.writeUInt8(wrong.readUInt8(6) ^ 1, 6);

    expect(() => inflateWith('lz4', codec, wrong, { magic: 0 })).toThrow('wrong header checksum at byte 6');
    expect(codec).not.toHaveBeenCalled();
  });

  describe.each(NAMES)('for %s', (name) => {
    it('may return its input, and the result stays intact when the input buffer is reused', () => {
      const compressed = Buffer.from(short(name));
      const result = inflateWith(name, (bytes) => bytes, compressed);
      const before = result?.toString('hex');
      compressed.fill(0x55);

      expect(result?.length).toBeGreaterThan(0);
      expect(result?.toString('hex')).toBe(before);
    });

    it.each([
      ['null', null, 'returned null instead of a Uint8Array'],
      ['undefined', undefined, 'returned undefined instead of a Uint8Array'],
      ['a string', 'text', 'returned "text" (string) instead of a Uint8Array'],
      ['an array of numbers', [1, 2], 'returned [1,2] (array) instead of a Uint8Array'],
      ['a Uint16Array', new Uint16Array(3), 'instead of a Uint8Array'],
      ['an ArrayBuffer', new ArrayBuffer(3), 'instead of a Uint8Array'],
    ])('is named in the error when it returns %s', (_what, result, message) => {
      const error = errorOf(() => inflateWith(name, () => result as unknown as Uint8Array, short(name)));

      expect(error.message).toContain(`the application's ${name} codec returned`);
      expect(error.message).toContain(message);
      expect(isTooLarge(error)).toBe(false);
    });

    it('is named in the error when it returns a Promise, whose rejection is handled', async () => {
      const rejected = jest.fn();
      process.on('unhandledRejection', rejected);
      try {
        const codec = async (): Promise<never> => Promise.reject(new Error('later'));

        expect(() => inflateWith(name, codec as unknown as Decompressor, short(name))).toThrow(
          keywords(`${name} codec … Promise … synchronously`),
        );
        await new Promise((resolve) => setImmediate(resolve));
        expect(rejected).not.toHaveBeenCalled();
      } finally {
        process.off('unhandledRejection', rejected);
      }
    });

    it.each([
      ['an error', new Error('bad block'), 'bad block'],
      ['a string', 'bad block', 'bad block'],
      ['undefined', undefined, 'undefined'],
      ['a very long error', new Error('x'.repeat(5_000)), '5000 characters'],
    ])('is named in the error when it throws %s', (_what, thrown, text) => {
      const error = errorOf(() =>
        inflateWith(
          name,
          () => {
            throw thrown as Error;
          },
          short(name),
        ),
      );

      expect(error.message).toMatch(keywords(`${name} codec threw … ${text}`));
      expect(error.cause).toBe(thrown);
    });

    it('may return as many bytes as the limit allows, and no more', () => {
      const codec = (): Uint8Array => new Uint8Array(5);

      expect(inflateWith(name, codec, short(name), { maxBytes: 5 })).toHaveLength(5);
      expect(isTooLarge(errorOf(() => inflateWith(name, codec, short(name), { maxBytes: 4 })))).toBe(true);
    });

    it("can throw Node's ERR_BUFFER_TOO_LARGE to report oversized output", () => {
      const codec = (): never => {
        throw Object.assign(new RangeError('too much'), { code: 'ERR_BUFFER_TOO_LARGE' });
      };

      expect(isTooLarge(errorOf(() => inflateWith(name, codec, short(name))))).toBe(true);
    });
  });
});
