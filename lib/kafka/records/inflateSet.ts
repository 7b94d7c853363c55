import { errorText } from '../../common/errorText';
import { codecName, inflaterOf, isTooLarge, type Codecs } from '../compression/codecs';
import { CodecResultError, CustomCodecError } from '../compression/customCodec';
import { NoDecoderError } from '../compression/damage';
import type { Allocate } from '../compression/outputBuffer';
import { DecompressorError, MessageReadError } from './MessageReadError';

/** The memory accounting for the decompressed batch that a cursor is reading. */
export interface SetMemory {
  /**
   * Returns how many bytes the cursor may keep from the batch that it has just decompressed. The cursor's previous
   * batch does not count against this limit, because that batch is about to be released.
   */
  allowedBytes(): number;
  keep(bytes: number, setBytes: number): void;
}

/**
 * The header fields of a compressed message set or record batch that are needed to decompress it and to report errors.
 */
export interface SetHeader {
  readonly codec: number;
  readonly magic: 0 | 1 | 2;
  readonly firstOffset: number | null;
  readonly lastOffset: number;
}

/** The settings and the reusable buffer with which a cursor decompresses message sets and record batches. */
export interface Inflating {
  readonly codecs: Codecs;
  /** The maximum decompressed size of one message set or record batch. */
  readonly maxBytes: number;
  /** Limits how many decompressed bytes are kept. If it is undefined, every decompressed set is kept in full. */
  readonly memory?: SetMemory | undefined;
  /** The output buffer of the previous decompression, if it may be reused. Otherwise null. */
  spare: Buffer | null;
}

/**
 * Decompresses a message set or the records of a batch. On failure, it throws a MessageReadError that reports all
 * offsets in `header` as unreadable.
 */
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
    if (error instanceof NoDecoderError) throw decompressorError(header, 'CODEC_UNSUPPORTED', error);
    if (error instanceof CodecResultError) throw decompressorError(header, 'DECODE_FAILED', error);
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

function decompressorError(
  { firstOffset, lastOffset }: SetHeader,
  code: MessageReadError['code'],
  cause: Error,
): DecompressorError {
  return new DecompressorError(code, cause.message, firstOffset, lastOffset, cause);
}

function readError(
  { firstOffset, lastOffset }: SetHeader,
  code: MessageReadError['code'],
  why: string,
  cause?: unknown,
): MessageReadError {
  return new MessageReadError(code, why, firstOffset, lastOffset, cause);
}
