/** Positions in a connect response. */
const ID_AT = 8;
const PASSWORD_AT = 20;
const PASSWORD_END = PASSWORD_AT + 16;

/**
 * Replaces values that differ in each run with values that are equal on every server: sessions and passwords with the
 * order of their first appearance, and times with the zxid of the change. Zxids need no replacement: on a fresh server
 * they start at the same number, and only the scripts make changes.
 */
export class RunFacts {
  /** Session numbers, by the hex digits of the id or password. */
  readonly #numbers = new Map<string, Buffer>();
  /** Times of changes, by the hex digits of the zxid. */
  readonly #times = new Map<string, Buffer>();
  readonly #startedMs = Date.now();
  #endedMs = Infinity;
  #sessions = 0;

  /** Ends the run: later responses add no new times. */
  end(): void {
    this.#endedMs = Date.now();
  }

  /** Gives the session in this response the next number, if it is new. */
  learn(connectResponse: Buffer): void {
    const id = connectResponse.subarray(ID_AT, ID_AT + 8);
    if (id.length < 8 || isZero(id) || this.#numbers.has(id.toString('hex'))) return;
    this.#sessions += 1;
    for (const bytes of [id, connectResponse.subarray(PASSWORD_AT, PASSWORD_END)]) {
      const number = Buffer.alloc(bytes.length);
      number.writeUInt32BE(this.#sessions);
      this.#numbers.set(bytes.toString('hex'), number);
    }
  }

  /**
   * The number of the session with this id or password, in the same number of bytes. Returns unknown bytes unchanged.
   */
  numbered = (bytes: Buffer): Buffer => this.#numbers.get(bytes.toString('hex')) ?? bytes;

  /**
   * Returns the zxid instead of the time, if the time lies within the run and is the same in every response about this
   * change. Otherwise returns the time. The root was never created, so it has no time.
   */
  timed(time: Buffer, zxid: Buffer): Buffer {
    if (time.length < 8 || !this.#isNow(Number(time.readBigInt64BE()))) return time;
    const key = zxid.toString('hex');
    if (!this.#times.has(key) && this.#endedMs === Infinity) this.#times.set(key, time);
    return this.#times.get(key)?.equals(time) ? zxid : time;
  }

  #isNow(ms: number): boolean {
    return ms >= this.#startedMs && ms <= this.#endedMs;
  }
}

function isZero(bytes: Buffer): boolean {
  return bytes.every((byte) => byte === 0);
}
