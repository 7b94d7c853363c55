interface Lost {
  /**
   * The first offset that a decoding error makes unreadable. If it is null or absent, `ReferenceDecoder` assumes the
   * offset of the next message that it expected.
   */
  readonly firstOffset?: bigint | null;
  /** The last offset that a decoding error makes unreadable. If it is absent, only one offset is unreadable. */
  readonly lastOffset?: bigint;
  readonly isChecksum?: boolean;
}

/** Thrown inside `ReferenceDecoder`, the specs' independent message decoder, for data that it cannot decode. */
export class DecodingError extends Error {
  override readonly name = 'DecodingError';
  readonly code: string;
  readonly firstOffset: bigint | null;
  readonly lastOffset: bigint | null;
  readonly isChecksum: boolean;

  constructor(code: string, why: string, { firstOffset, lastOffset, isChecksum }: Lost = {}) {
    super(why);
    this.code = code;
    this.firstOffset = firstOffset ?? null;
    this.lastOffset = lastOffset ?? null;
    this.isChecksum = isChecksum ?? false;
  }
}
