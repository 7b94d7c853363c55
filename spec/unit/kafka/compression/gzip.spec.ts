import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { isTooLarge } from '../../../../lib/kafka/compression/codecs';
import { gzipStream } from '../../../../lib/kafka/compression/zlibStreams';
import { errorOf, inflate } from './support/inflate';

const ABC = gzipSync('abc');

describe('gzip', () => {
  it('decompresses any bytes up to the limit, and no more', () => {
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 5_000 }), (bytes) => {
        const compressed = gzipSync(bytes);

        expect(inflate('gzip', compressed, { maxBytes: bytes.length }).equals(bytes)).toBe(true);
        if (bytes.length === 1) return;
        expect(isTooLarge(errorOf(() => inflate('gzip', compressed, { maxBytes: bytes.length - 1 })))).toBe(
          true,
        );
      }),
    );
  });

  it('decompresses consecutive members and skips zeros after them, like the JVM', () => {
    const compressed = Buffer.concat([ABC, gzipSync(''), ABC, Buffer.alloc(9)]);

    expect(inflate('gzip', compressed).toString()).toBe('abcabc');
  });

  it.each([
    ['empty input', Buffer.alloc(0)],
    ['other data', Buffer.from('no gzip')],
    ['a truncated end', ABC.subarray(0, -1)],
    ['a truncated second member', Buffer.concat([ABC, ABC.subarray(0, -1)])],
    ['other bytes after it', Buffer.concat([ABC, Buffer.from('more')])],
    ['a wrong checksum', Buffer.concat([ABC.subarray(0, -8), Buffer.alloc(4), ABC.subarray(-4)])],
    ['a wrong size, however large', Buffer.concat([ABC.subarray(0, -4), Buffer.alloc(4, 0xff)])],
  ])('rejects %s', (_name, compressed) => {
    expect(isTooLarge(errorOf(() => inflate('gzip', compressed)))).toBe(false);
    expect(gzipStream.decode(ABC)?.toString()).toBe('abc');
  });

  it('reuses one stream for small sets, and returns bytes that do not change', () => {
    const first = inflate('gzip', gzipSync('first'));
    const [one, other] = [gzipStream.decode(ABC), gzipStream.decode(ABC)];

    expect(one?.toString()).toBe('abc');
    expect(one?.buffer).toBe(other?.buffer);
    expect(first.toString()).toBe('first');
  });

  it.each([-4, -3, -2, 100_000])(
    'reads a small last member after one that is %d bytes longer than the reused stream allows',
    (more) => {
      const text = 'x'.repeat(gzipStream.maxBytes + more);
      const compressed = Buffer.concat([gzipSync(text), ABC]);

      expect(inflate('gzip', compressed).toString()).toBe(`${text}abc`);
      expect(isTooLarge(errorOf(() => inflate('gzip', compressed, { maxBytes: text.length + 2 })))).toBe(
        true,
      );
    },
  );

  it('returns a buffer that keeps little other memory alive', () => {
    const bytes = inflate('gzip', gzipSync(Buffer.alloc(100_000, 'abc')));

    expect(bytes.buffer.byteLength).toBeLessThan(1.1 * bytes.length);
  });
});
