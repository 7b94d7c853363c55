import { SlowReader, Unreadable } from './SlowReader';
import { TooLarge } from './TooLarge';

const MAGIC = 0xfd2f_b528;
const RAW = 0;
const RLE = 1;

const MAX_BLOCK_BYTES = 128 * 1024;
/** The largest window that libzstd accepts by default. */
const MAX_WINDOW_BYTES = 128 * 1024 * 1024;

interface FrameHeader {
  /** The size of the content; null if the header does not contain it. */
  readonly size: bigint | null;
  readonly maxBlockBytes: number;
}

/**
 * Decompresses a zstd frame whose blocks are raw or repeat one byte (RLE). Returns null if the input has entropy
 * coding, a checksum or several frames. These are not supported, because a full zstd decoder would need as much code as
 * all the specs' other decoders together.
 */
export function readPlainZstd(bytes: Buffer, maxBytes: number): Buffer | null {
  const reader = new SlowReader(bytes);
  const header = frameHeader(reader);
  if (header === null) return null;
  const out: Buffer[] = [];
  let length = 0;
  for (let isLast = false; !isLast;) {
    const word = reader.take(3).readUIntLE(0, 3);
    isLast = (word & 1) === 1;
    const type = (word >> 1) & 3;
    const count = word >> 3;
    if (type !== RAW && type !== RLE) return null;
    if (count > header.maxBlockBytes) throw new Unreadable(`a block of ${count} bytes`);
    const content = type === RAW ? reader.take(count) : Buffer.alloc(count, reader.take(1));
    length += count;
    if (length > maxBytes) throw new TooLarge();
    out.push(content);
  }
  if (reader.left > 0) return null;
  if (header.size !== null && header.size !== BigInt(length)) throw new Unreadable('a wrong content size');
  return Buffer.concat(out);
}

/**
 * Reads a frame header. Returns null if the magic number is wrong, if reserved bits are set, or if the frame uses a
 * dictionary or a checksum.
 */
function frameHeader(reader: SlowReader): FrameHeader | null {
  if (reader.take(4).readUInt32LE() !== MAGIC) return null;
  const [flags = 0] = reader.take(1);
  if ((flags & 0x1f) !== 0) return null;
  const isSingleSegment = (flags & 0x20) !== 0;
  const [descriptor = 0] = isSingleSegment ? [] : reader.take(1);
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][flags >> 6] ?? 0;
  const size = sizeBytes === 0 ? null : sizeIn(reader.take(sizeBytes));
  const window = 2 ** (10 + (descriptor >> 3)) * (1 + (descriptor & 7) / 8);
  if (!isSingleSegment && window > MAX_WINDOW_BYTES) throw new Unreadable(`a window of ${window} bytes`);
  return { size, maxBlockBytes: Math.min(MAX_BLOCK_BYTES, isSingleSegment ? Number(size) : window) };
}

function sizeIn(field: Buffer): bigint {
  const value = BigInt(`0x${Buffer.from(field).reverse().toString('hex')}`);
  return field.length === 2 ? value + 256n : value;
}
