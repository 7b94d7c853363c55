import { isUint8Array } from 'node:util/types';

import { errorText } from '../../common/errorText';
import { shownValue } from '../../common/shownValue';
import type { CodecName, Decompressor, Inflate } from './codecs';
import { isTooLarge, TooLargeError } from './damage';

/** An error in the application's codec. The compressed data may be fine. */
export class OwnCodecError extends Error {
  override readonly name = 'OwnCodecError';
}

/** Wraps an application's codec, with a clear error if it throws or returns something else than bytes. */
export function checkedCodec(name: CodecName, codec: Decompressor): Inflate {
  return (compressed, maxBytes) => {
    const given = called(name, codec, compressed, maxBytes);
    if (!isUint8Array(given)) throw wrongResult(name, given);
    if (given.length > maxBytes) throw new TooLargeError(maxBytes);
    return Buffer.isBuffer(given) ? given : Buffer.from(given.buffer, given.byteOffset, given.length);
  };
}

function called(name: CodecName, codec: Decompressor, compressed: Buffer, maxBytes: number): unknown {
  try {
    return codec(compressed, maxBytes);
  } catch (error) {
    if (isTooLarge(error)) throw error;
    throw new OwnCodecError(`the application's ${name} codec threw: ${errorText(error)}`, { cause: error });
  }
}

function wrongResult(name: CodecName, given: unknown): OwnCodecError {
  const { then } = Object(given) as { then?: unknown };
  if (typeof then !== 'function') {
    return new OwnCodecError(
      `the application's ${name} codec returned ${shownValue(given)} instead of a Uint8Array`,
    );
  }
  // An unhandled rejection would end the process.
  Promise.resolve(given).catch(() => undefined);
  return new OwnCodecError(
    `the application's ${name} codec returned a Promise; it must return a Uint8Array synchronously`,
  );
}
