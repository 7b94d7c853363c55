import { createHash } from 'node:crypto';

import fc from 'fast-check';

import { type CodecName, isTooLarge } from '../../../../lib/kafka/compression/codecs';
import { loadLibraries, withoutLibraries } from '../../../support/records/libraries';
import { inflate } from './support/inflate';
import { vectorsOf } from './support/vectors';

/** A change to the bytes of a vector; places are fractions of its length. */
type Corruption =
  | { readonly set: number; readonly place: number }
  | { readonly flip: number; readonly place: number }
  | { readonly cut: 'front' | 'end'; readonly place: number }
  | { readonly insert: Uint8Array; readonly place: number }
  | { readonly repeat: number; readonly place: number };

/** Prefers the beginning, which has the most important bytes. */
const place = fc.oneof(
  fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }),
  fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true }).map((share) => share ** 6),
);
const corruption: fc.Arbitrary<Corruption> = fc.oneof(
  fc.record({ set: fc.oneof(fc.nat(255), fc.constantFrom(0, 255)), place }),
  fc.record({ flip: fc.nat(7), place }),
  fc.record({ cut: fc.constantFrom<'front' | 'end'>('front', 'end'), place }),
  fc.record({ insert: fc.uint8Array({ minLength: 1, maxLength: 9 }), place }),
  fc.record({ repeat: fc.integer({ min: 1, max: 40 }), place }),
);

function corrupted(bytes: Buffer, one: Corruption): Buffer {
  const at = Math.floor(one.place * bytes.length);
  if ('insert' in one) return Buffer.concat([bytes.subarray(0, at), one.insert, bytes.subarray(at)]);
  if ('repeat' in one) {
    const end = Math.min(at + one.repeat, bytes.length);
    return Buffer.concat([bytes.subarray(0, end), bytes.subarray(at)]);
  }
  if ('cut' in one) return one.cut === 'end' ? bytes.subarray(0, at) : bytes.subarray(at);
  const copy = Buffer.from(bytes);
  if (at < copy.length) copy[at] = 'set' in one ? one.set : (copy[at] ?? 0) ^ (1 << one.flip);
  return copy;
}

/** Buffers that are reused may exceed the limit by a fixed size. */
const SCRATCH_BYTES = 256 * 1024;
/** A hang takes minutes; a set takes milliseconds, or many times that on a busy machine. */
const MAX_MS = 20_000;
/** For more runs: `CORRUPTIONS=100000`. */
const RUNS = Number(process.env['CORRUPTIONS'] ?? 1_000);

function damagedSets(
  codec: CodecName,
): fc.Arbitrary<{ damaged: Buffer; magic: 0 | 1 | 2; maxBytes: number }> {
  return fc
    .tuple(
      fc.constantFrom(...vectorsOf(codec)),
      fc.array(corruption, { minLength: 1, maxLength: 4 }),
      fc.constantFrom(1, 100, 20_000, 1_000_000),
    )
    .map(([{ magic, compressed }, corruptions, maxBytes]) => ({
      damaged: corruptions.reduce(corrupted, compressed),
      magic,
      maxBytes,
    }));
}

/** A hash of the output, or the error. */
function outcomeOf(action: () => Buffer): string {
  try {
    return createHash('sha1').update(action()).digest('hex');
  } catch (error) {
    return String(error);
  }
}

describe('damaged sets', () => {
  let maxAllocatedBytes = 0;

  beforeAll(loadLibraries);
  beforeEach(() => {
    for (const name of ['alloc', 'allocUnsafe', 'allocUnsafeSlow'] as const) {
      const allocate: (sizeBytes: number) => Buffer = Buffer[name].bind(Buffer);
      const spy = jest.spyOn(Buffer, name) as unknown as jest.SpyInstance<Buffer, [number]>;
      spy.mockImplementation((sizeBytes) => {
        maxAllocatedBytes = Math.max(maxAllocatedBytes, sizeBytes);
        return allocate(sizeBytes);
      });
    }
  });
  afterEach(() => {
    jest.restoreAllMocks();
  });

  /**
   * Reports anything but output within the limit or an error, in time, without more memory than the limit.
   */
  const problemsOf = (
    inflateOne: (bytes: Buffer, maxBytes: number) => Buffer,
    bytes: Buffer,
    maxBytes: number,
  ): string[] => {
    const problems: string[] = [];
    const before = Buffer.from(bytes);
    maxAllocatedBytes = 0;
    const startedMs = performance.now();
    try {
      const { length } = inflateOne(bytes, maxBytes);
      if (length > maxBytes) problems.push(`it returned ${length} bytes`);
    } catch (error) {
      if (isBug(error)) problems.push(String(error));
    }
    const tookMs = performance.now() - startedMs;
    if (tookMs > MAX_MS) problems.push(`it took ${tookMs} ms`);
    const limitBytes = Math.max(maxBytes + 1, SCRATCH_BYTES, bytes.length);
    if (maxAllocatedBytes > limitBytes) problems.push(`it allocated ${maxAllocatedBytes} bytes`);
    if (!bytes.equals(before)) problems.push('it changed the set');
    return problems;
  };

  it.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)(
    'of %s decompress within the limit or throw an error, whatever the damage',
    (codec) => {
      fc.assert(
        fc.property(damagedSets(codec), ({ damaged, magic, maxBytes }) => {
          const inflateOne = (bytes: Buffer, limit: number) =>
            inflate(codec, bytes, { magic, maxBytes: limit });

          expect(problemsOf(inflateOne, damaged, maxBytes)).toEqual([]);
        }),
        { numRuns: RUNS },
      );
    },
  );

  it.each(['snappy', 'lz4'] as const)(
    'of %s give the same bytes or error with and without its library',
    (codec) => {
      fc.assert(
        fc.property(damagedSets(codec), ({ damaged, magic, maxBytes }) => {
          const outcome = (): string => outcomeOf(() => inflate(codec, damaged, { magic, maxBytes }));

          expect(outcome()).toBe(withoutLibraries(outcome));
        }),
        { numRuns: RUNS },
      );
    },
  );
});

/**
 * An access outside an array or to a missing value. Node's own error for too large an output is also a
 * RangeError.
 */
function isBug(error: unknown): boolean {
  const { name, message } = error as Error;
  return message === '' || (/^(RangeError|TypeError)$/.test(name) && !isTooLarge(error));
}
