interface Lost {
  /** Null or absent: the next expected offset. */
  readonly firstOffset?: bigint | null;
  /** Absent: only the first offset is lost. */
  readonly lastOffset?: bigint;
  readonly isChecksum?: boolean;
}

/** Thrown at the failure that ends the decoding. */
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
