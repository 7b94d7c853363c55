import { isUint8Array } from 'node:util/types';

import { errorText, shortened } from '../../common/errorText';
import { shownValue } from '../../common/shownValue';
import type { CodecName, Decompressor, Inflate } from './codecs';
import { isTooLarge, TooLargeError } from './damage';

/**
 * Thrown if a decompression function that the application supplied has failed. The fault may be in that function, so
 * this error does not prove that the compressed data is corrupt.
 */
export class CustomCodecError extends Error {
  override readonly name = 'CustomCodecError';
}

/** Thrown if the application's decompression function has returned something other than bytes, which no data explains. */
export class CodecResultError extends CustomCodecError {}

/**
 * Wraps an application's decompression function, so that a clear error is thrown if the function throws or returns
 * anything other than bytes.
 */
export function checkedCodec(name: CodecName, codec: Decompressor): Inflate {
  return (compressed, maxBytes) => {
    // Give the application's function a copy of the input. The function may keep its input or return a view of it, but
    // the original buffer will be overwritten later.
    const result = callCodec(name, codec, Buffer.from(compressed), maxBytes);
    if (!isUint8Array(result)) throw invalidResult(name, result);
    if (result.length > maxBytes) throw new TooLargeError(maxBytes);
    return Buffer.isBuffer(result) ? result : Buffer.from(result.buffer, result.byteOffset, result.length);
  };
}

function callCodec(name: CodecName, codec: Decompressor, compressed: Buffer, maxBytes: number): unknown {
  try {
    return codec(compressed, maxBytes);
  } catch (error) {
    if (isTooLarge(error)) throw error;
    throw new CustomCodecError(`the application's ${name} codec threw: ${shortened(errorText(error))}`, {
      cause: error,
    });
  }
}

function invalidResult(name: CodecName, result: unknown): CodecResultError {
  const { then } = Object(result) as { then?: unknown };
  if (typeof then !== 'function') {
    return new CodecResultError(
      `the application's ${name} codec returned ${shownValue(result)} instead of a Uint8Array`,
    );
  }
  // The application's function has wrongly returned a Promise. If that Promise rejects, ignore the rejection, because
  // an unhandled rejection would terminate the process.
  Promise.resolve(result).catch(() => undefined);
  return new CodecResultError(
    `the application's ${name} codec returned a Promise; it must return a Uint8Array synchronously`,
  );
}
