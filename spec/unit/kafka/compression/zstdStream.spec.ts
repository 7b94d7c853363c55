import * as zlib from 'node:zlib';

import { isTooLarge } from '../../../../lib/kafka/compression/codecs';
import { ReusedStream } from '../../../../lib/kafka/compression/ReusedStream';
import { zstdStream } from '../../../../lib/kafka/compression/zlibStreams';
import { withoutLibraries } from '../../../support/records/libraries';
import { errorOf, inflate } from './support/inflate';
import { noise } from './support/plainTexts';
import { zstdFrameOf } from './support/zstdWriter';

/** Without it, the same results must come from the other decoders. newerNodes.ci.spec.ts runs this file with it. */
const HAS_ZSTD = 'createZstdDecompress' in zlib;

const PLAIN = noise(2000);
const STORED = { kind: 0, size: PLAIN.length, body: [...PLAIN] };
const FRAME = zstdFrameOf([STORED]);
const repeated = (size: number): typeof STORED => ({ kind: 1, size, body: [0] });

/** Adds a size of four bytes to the frame's header. */
function stating(contentBytes: number, frame: Buffer): Buffer {
  const sized = Buffer.concat([frame.subarray(0, 6), Buffer.alloc(4), frame.subarray(6)]);
  sized.writeUInt8(0x80, 4);
  sized.writeUInt32LE(contentBytes, 6);
  return sized;
}

describe("zstd, with Node's stream if there is one,", () => {
  const decode = jest.spyOn(ReusedStream.prototype, 'decode');

  /** The fallbacks would hide a stream that does not work. */
  function expectStreamToWork(): void {
    decode.mockClear();
    expect(inflate('zstd', FRAME)).toEqual(PLAIN);
    expect(decode.mock.results).toEqual(HAS_ZSTD ? [{ type: 'return', value: PLAIN }] : []);
  }

  it('reuses the stream, and returns bytes that do not change', () => {
    const first = inflate('zstd', zstdFrameOf([repeated(5), STORED]));

    expectStreamToWork();
    expect(zstdStream?.decode(FRAME)?.buffer).toBe(zstdStream?.decode(FRAME)?.buffer);
    expect(first).toEqual(Buffer.concat([Buffer.alloc(5), PLAIN]));
  });

  it.each([
    ['a cut frame', FRAME.subarray(0, -1)],
    ['a cut second frame', Buffer.concat([FRAME, FRAME.subarray(0, -1)])],
    ['a damaged block', zstdFrameOf([{ ...STORED, kind: 2 }])],
    ['too small a size', stating(2000, zstdFrameOf([STORED, STORED]))],
    [
      'too large a size before an empty last block',
      stating(
        3000,
        zstdFrameOf([STORED, { kind: 2, size: 3, body: [8, 97, 0] }, { kind: 0, size: 0, body: [] }]),
      ),
    ],
  ])('rejects %s, and reads the next frame', (_, damaged) => {
    expect(isTooLarge(errorOf(() => inflate('zstd', damaged)))).toBe(false);
    expectStreamToWork();

    // Also if the damage gets past our own checks.
    zstdStream?.decode(damaged);
    expectStreamToWork();
  });

  it('reads all frames of a set', () => {
    const skippable = Buffer.from('502a4d1800000000', 'hex');

    expect(inflate('zstd', Buffer.concat([FRAME, FRAME]))).toEqual(Buffer.concat([PLAIN, PLAIN]));
    expect(inflate('zstd', Buffer.concat([skippable, FRAME]))).toEqual(PLAIN);
  });

  it.each([-1, 0, 1])(
    "keeps the limit for a frame that is %d bytes longer than the stream's buffer",
    (more) => {
      const maxBytes = 128 * 1024 + more;
      const frame = zstdFrameOf([STORED, repeated(maxBytes - PLAIN.length)]);

      expect(inflate('zstd', frame, { maxBytes }).equals(Buffer.concat([PLAIN], maxBytes))).toBe(true);
      expect(isTooLarge(errorOf(() => inflate('zstd', frame, { maxBytes: maxBytes - 1 })))).toBe(true);
      expectStreamToWork();
    },
  );

  it('reads a frame if the stream cannot be reused', () => {
    expect(withoutLibraries(() => inflate('zstd', FRAME))).toEqual(PLAIN);
  });
});
