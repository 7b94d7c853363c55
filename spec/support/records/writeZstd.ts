const MAGIC = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);
/** The descriptor of a frame header with a 4-byte content size and no window size (a single segment). */
const SIZE_OF_4_BYTES_SINGLE_SEGMENT = 0xa0;
/** The descriptor of a frame header with a window size and no content size. */
const NO_SIZE = 0x00;
const WINDOW_OF_128_KIB = 0x38;

const RAW = 0;
const RLE = 1;

export interface ZstdStyle {
  readonly blockBytes?: number;
  readonly withSize?: boolean;
}

function blockHeader(type: number, sizeBytes: number, isLast: boolean): Buffer {
  const header = Buffer.alloc(3);
  header.writeUIntLE((sizeBytes << 3) | (type << 1) | (isLast ? 1 : 0), 0, 3);
  return header;
}

/** Encodes a valid zstd frame without entropy coding: its blocks are raw or repeat one byte. */
export function zstdFrame(bytes: Buffer, style: ZstdStyle = {}): Buffer {
  const { blockBytes = 4000, withSize = false } = style;
  const size = Buffer.alloc(4);
  size.writeUInt32LE(bytes.length);
  const parts: Buffer[] = withSize
    ? [MAGIC, Buffer.from([SIZE_OF_4_BYTES_SINGLE_SEGMENT]), size]
    : [MAGIC, Buffer.from([NO_SIZE, WINDOW_OF_128_KIB])];
  for (let at = 0; at < bytes.length || at === 0; at += blockBytes) {
    const content = bytes.subarray(at, at + blockBytes);
    const isLast = at + blockBytes >= bytes.length;
    const [first = 0] = content;
    if (content.length > 1 && content.every((byte) => byte === first)) {
      parts.push(blockHeader(RLE, content.length, isLast), Buffer.from([first]));
    } else parts.push(blockHeader(RAW, content.length, isLast), content);
  }
  return Buffer.concat(parts);
}
