import { errorText } from '../../common/errorText';
import { codecName, inflaterOf, isTooLarge, type Codecs } from '../compression/codecs';
import { OwnCodecError } from '../compression/ownCodec';
import { MessageFault } from './MessageFault';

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
}

/** Decompresses a set. If that fails, the messages from `firstOffset` to `lastOffset` are lost. */
export function inflateSet(
  { codecs, maxBytes }: Inflating,
  { codec, magic, firstOffset, lastOffset }: SetHeader,
  compressed: Buffer,
): Buffer {
  const inflate = inflaterOf(codecs, codec, magic);
  const fault = (code: MessageFault['code'], why: string, cause?: unknown): MessageFault =>
    new MessageFault(code, why, firstOffset, lastOffset, cause);
  if (inflate === null) throw fault('CODEC_UNSUPPORTED', `unknown compression codec ${codecName(codec)}`);
  try {
    return inflate(compressed, maxBytes);
  } catch (error) {
    if (isTooLarge(error)) {
      const why = `the decompressed set exceeds the limit of ${maxBytes} bytes`;
      throw fault('MESSAGE_TOO_LARGE', why, error);
    }
    if (error instanceof OwnCodecError) throw fault('DECODE_FAILED', error.message, error.cause ?? error);
    throw fault('MESSAGE_CORRUPT', `invalid ${codecName(codec)} data: ${errorText(error)}`, error);
  }
}
