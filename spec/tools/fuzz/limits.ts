import { builtInCodecs, isTooLarge } from '../../../lib/kafka/compression/codecs';
import type { ZstdReader } from '../../support/records/openCompressed';
import { TooLarge } from '../../support/records/TooLarge';

/**
 * The maximum size of a decompressed message set. The undamaged samples stay below it, and the decompression bombs
 * exceed it.
 */
export const MAX_INFLATED_BYTES = 256 * 1024;

/** The limit on the CPU time of one case. It is generous, because a case usually takes one or two milliseconds. */
export const MAX_CASE_MS = 5000;

const FIXED_BYTES = 64 * 1024;

/** The most bytes that may be allocated to read a response. */
export function maxResponseBytes(body: Buffer): number {
  return FIXED_BYTES + 4 * body.length;
}

/** The most bytes that may be allocated to read a message set, if that takes `setsOpened` decompressions. */
export function maxSetBytes(records: Buffer, setsOpened: number): number {
  return FIXED_BYTES + 4 * records.length + setsOpened * (FIXED_BYTES + 3 * MAX_INFLATED_BYTES);
}

/**
 * Decompresses entropy-coded zstd frames for the reference decoder, which cannot do that itself. This function calls
 * the code under test, so for such frames the fuzzer has no independent result to compare with.
 */
export const zstdOfLib: ZstdReader = (bytes, maxBytes) => {
  try {
    return Buffer.from(builtInCodecs.zstd(bytes, maxBytes));
  } catch (error) {
    throw isTooLarge(error) ? new TooLarge() : error;
  }
};
