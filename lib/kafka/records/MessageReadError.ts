import type { ConnectorErrorCode } from '../../common/errors';

/** Thrown if a range of messages cannot be read. `MessageCursor` adds the topic and partition. */
export class MessageReadError extends Error {
  override readonly name = 'MessageReadError';
  readonly code: ConnectorErrorCode;
  /** The offset of the last unreadable message. Reading can continue after this offset. */
  readonly lastOffset: number;
  /**
   * The offset of the first unreadable message, or null if it is unknown. If the offset is unknown, `MessageCursor`
   * reports its own current position instead.
   */
  readonly firstOffset: number | null;

  constructor(
    code: ConnectorErrorCode,
    why: string,
    firstOffset: number | null,
    lastOffset: number,
    cause?: unknown,
  ) {
    super(why, { cause });
    this.code = code;
    this.firstOffset = firstOffset;
    this.lastOffset = lastOffset;
  }
}

/**
 * Thrown if the decompressor is at fault, and not the messages. It would fail for all others too, so the application is
 * not told how to skip them.
 */
export class DecompressorError extends MessageReadError {}
