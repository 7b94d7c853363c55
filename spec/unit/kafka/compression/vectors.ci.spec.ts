import { isTooLarge } from '../../../../lib/kafka/compression/codecs';
import { PATHS, takePath } from '../support/bothPaths';
import { errorOf, inflate } from './support/inflate';
import { vectors, vectorsOf } from './support/vectors';

const CASES = PATHS.flatMap((path) => vectors.map((vector) => ({ ...vector, path })));

describe.each(CASES)('$codec $path: $name', ({ codec, magic, compressed, plain, path }) => {
  takePath(path);

  const inflateOne = (bytes: Buffer, maxBytes = plain.length): Buffer =>
    inflate(codec, bytes, { magic, maxBytes: Math.max(maxBytes, 1) });

  it('is decompressed', () => {
    expect(inflateOne(compressed).equals(plain)).toBe(true);
  });

  it('is decompressed at the end and in the middle of a larger buffer', () => {
    const larger = Buffer.concat([Buffer.alloc(3, 0xff), compressed, Buffer.alloc(40, 0xff)]);
    const atEnd = larger.subarray(0, 3 + compressed.length).subarray(3);
    const alone = Buffer.from(new Uint8Array(compressed).buffer);

    expect(inflateOne(atEnd).equals(plain)).toBe(true);
    expect(inflateOne(alone).equals(plain)).toBe(true);
  });

  it('is rejected as too large if the limit is one byte too low', () => {
    const limits = plain.length > 1 ? [1, Math.floor(plain.length / 2), plain.length - 1] : [];
    for (const maxBytes of limits) {
      expect(isTooLarge(errorOf(() => inflateOne(compressed, maxBytes)))).toBe(true);
    }
    expect(limits.length > 0 || plain.length === 0).toBe(true);
  });

  it('is rejected as damaged if another byte follows', () => {
    const longer = Buffer.concat([compressed, Buffer.from([1])]);

    expect(isTooLarge(errorOf(() => inflateOne(longer, plain.length + 100)))).toBe(false);
  });

  it('yields nothing or only its beginning when it is truncated', () => {
    const step = Math.max(1, Math.floor(compressed.length / 300));
    const outputs: (Buffer | null)[] = [];
    for (let length = 0; length < compressed.length; length += step) {
      outputs.push(outputOrNull(() => inflateOne(compressed.subarray(0, length))));
    }
    const given = outputs.filter((output) => output !== null);

    // Only the framing of snappy-java has no end mark, so a stream may end after each block.
    expect(codec === 'snappy' ? [] : given).toEqual([]);
    for (const output of given) {
      expect(output.length < plain.length || plain.length === 0).toBe(true);
      expect(plain.subarray(0, output.length).equals(output)).toBe(true);
    }
  });

  it('shares no memory with its input', () => {
    const input = Buffer.from(compressed);
    const output = inflateOne(input);
    input.fill(0x55);

    expect(output.equals(plain)).toBe(true);
  });

  it('asks for memory at most once, and returns its start', () => {
    const memory = Buffer.alloc(plain.length + 9);
    const allocate = jest.fn<Buffer, [number]>(() => memory);
    const output = inflate(codec, compressed, { magic, allocate });

    expect(output.equals(plain)).toBe(true);
    expect(allocate.mock.calls).toEqual(output.buffer === memory.buffer ? [[plain.length]] : []);
  });

  it('shares no memory with the next output', () => {
    const first = inflateOne(compressed);
    for (const other of vectorsOf(codec)) inflate(codec, other.compressed, { magic: other.magic });

    expect(first.equals(plain)).toBe(true);
  });
});

/** Null for damage; other errors are thrown. */
function outputOrNull(action: () => Buffer): Buffer | null {
  try {
    return action();
  } catch (error) {
    if (isTooLarge(error)) throw error;
    return null;
  }
}
