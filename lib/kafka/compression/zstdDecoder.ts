import { DamagedError } from './damage';
import { BLOCK_HEADER_BYTES, RLE_BLOCK, RAW_BLOCK, type ZstdFrame } from './zstdFrames';
import { ZstdLiterals } from './zstdLiterals';
import { ZstdSequences } from './zstdSequences';

/**
 * Decompresses a frame to `output[from..to)`. Returns the end of its output, or -1 if it does not fit. Does not check the
 * content checksum, because Kafka's own checksum covers the data.
 */
export function decodeZstdFrame(
  input: Buffer,
  frame: ZstdFrame,
  output: Buffer,
  from: number,
  to: number,
): number {
  const view = new DataView(input.buffer, input.byteOffset, input.length);
  const literals = new ZstdLiterals(input, view);
  const sequences = new ZstdSequences(input, view, output, from);
  let at = frame.blocksAt;
  let out = from;
  for (let last = false; !last;) {
    const header = input.readUIntLE(at, BLOCK_HEADER_BYTES);
    const kind = (header >>> 1) & 3;
    const size = header >>> 3;
    const start = at + BLOCK_HEADER_BYTES;
    const end = start + (kind === RLE_BLOCK ? 1 : size);
    if (kind === RAW_BLOCK || kind === RLE_BLOCK) {
      if (size > to - out) return -1;
      if (kind === RAW_BLOCK) input.copy(output, out, start, end);
      else output.fill(input.readUInt8(start), out, out + size);
      out += size;
    } else {
      const blockEnd = Math.min(out + frame.maxBlockBytes, to);
      const sequencesAt = literals.read(start, end, frame.maxBlockBytes);
      const outEnd = sequences.execute(sequencesAt, end, literals, out, blockEnd);
      if (outEnd < 0) {
        if (blockEnd < out + frame.maxBlockBytes) return -1;
        throw new DamagedError(`a zstd block decompresses to more than ${frame.maxBlockBytes} bytes`, at);
      }
      out = outEnd;
    }
    at = end;
    last = (header & 1) === 1;
  }
  return out;
}
