interface Lost {
  /**
   * The first offset that cannot be read. If it is null or absent, the reference decoder uses the offset of the next
   * message that it was expecting.
   */
  readonly firstOffset?: bigint | null;
  /** The last offset that cannot be read. If it is absent, only the first offset is lost. */
  readonly lastOffset?: bigint;
  readonly isChecksum?: boolean;
}

/** Thrown by the reference decoder at the first data that it cannot decode. */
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
