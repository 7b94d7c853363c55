import { errorCode } from '../../common/errorText';

/**
 * The error code for decompressed output that exceeds the size limit. node:zlib uses the same code. A single check
 * therefore recognizes this error, whether it comes from zlib or from this package's own decoders.
 */
const TOO_LARGE = 'ERR_BUFFER_TOO_LARGE';

/** Thrown if the decompressed data exceeds the size limit. */
export class TooLargeError extends Error {
  override readonly name = 'TooLargeError';
  readonly code = TOO_LARGE;

  constructor(maxBytes: number) {
    super(`it decompresses to more than ${maxBytes} bytes`);
  }
}

/** Thrown for malformed compressed data, with the position of the error. */
export class DamagedError extends Error {
  override readonly name = 'DamagedError';

  constructor(what: string, at: number) {
    super(`${what} at byte ${at}`);
  }
}

/** Thrown if this process cannot decompress a codec. The data may be valid. */
export class NoDecoderError extends Error {
  override readonly name = 'NoDecoderError';
}

/** Returns true if decompression failed because the output was too large, rather than because the data was corrupt. */
export function isTooLarge(error: unknown): boolean {
  return errorCode(error) === TOO_LARGE;
}
