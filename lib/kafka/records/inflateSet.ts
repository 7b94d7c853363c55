import { errorText } from '../../common/errorText';
import { codecName, inflaterOf, isTooLarge, type Codecs } from '../compression/codecs';
import { CustomCodecError } from '../compression/customCodec';
import type { Allocate } from '../compression/outputBuffer';
import { MessageReadError } from './MessageReadError';

/** The memory for the set that one cursor is reading. */
export interface SetMemory {
  /** How many bytes the cursor may keep, in place of those that it has now. */
  allowedBytes(): number;
  keep(bytes: number, setBytes: number): void;
}

/** What the entry of a compressed set says about it. */
export interface SetHeader {
  readonly codec: number;
  readonly magic: 0 | 1 | 2;
  readonly firstOffset: number | null;
  readonly lastOffset: number;
}

/** How to decompress sets. */
export interface Inflating {
  readonly codecs: Codecs;
  /** Maximum decompressed size of one set. */
  readonly maxBytes: number;
  /** Without it, sets are kept whole. */
  readonly memory?: SetMemory | undefined;
  /** The buffer of the last set, if the next one may overwrite it. */
  spare: Buffer | null;
}

/** Decompresses a set. If that fails, the messages from `firstOffset` to `lastOffset` are lost. */
export function inflateSet(
  { codecs, maxBytes }: Inflating,
  header: SetHeader,
  compressed: Buffer,
  allocate?: Allocate,
): Buffer {
  const { codec, magic } = header;
  const inflate = inflaterOf(codecs, codec, magic);
  if (inflate === null)
    throw readError(header, 'CODEC_UNSUPPORTED', `unknown compression codec ${codecName(codec)}`);
  try {
    return inflate(compressed, maxBytes, allocate);
  } catch (error) {
    if (isTooLarge(error)) {
      const why = `the decompressed set exceeds the limit of ${maxBytes} bytes`;
      throw readError(header, 'MESSAGE_TOO_LARGE', why, error);
    }
    if (error instanceof CustomCodecError)
      throw readError(header, 'DECODE_FAILED', error.message, error.cause ?? error);
    throw readError(
      header,
      'MESSAGE_CORRUPT',
      `invalid ${codecName(codec)} data: ${errorText(error)}`,
      error,
    );
  }
}

function readError(
  { firstOffset, lastOffset }: SetHeader,
  code: MessageReadError['code'],
  why: string,
  cause?: unknown,
): MessageReadError {
  return new MessageReadError(code, why, firstOffset, lastOffset, cause);
}
