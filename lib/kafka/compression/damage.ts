import { errorCode } from '../../common/errorText';

/** Also the code of node:zlib's error, so that one check covers both. */
const TOO_LARGE = 'ERR_BUFFER_TOO_LARGE';

/** Thrown if the output exceeds the limit. */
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

/** True if a set was rejected for its size, not for damage. */
export function isTooLarge(error: unknown): boolean {
  return errorCode(error) === TOO_LARGE;
}
