import type { ConnectorErrorCode } from '../../common/errors';

/** Why messages cannot be read. The cursor adds the topic and partition. */
export class MessageReadError extends Error {
  override readonly name = 'MessageReadError';
  readonly code: ConnectorErrorCode;
  /** Offset of the last lost message; reading can continue after it. */
  readonly lastOffset: number;
  /** Offset of the first lost message, or null if it is unknown; it is then the next expected offset. */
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
