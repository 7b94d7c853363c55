/**
 * How long an abandoned JoinGroup request may still be on its way to the coordinator. The time starts when a later
 * JoinGroup request gets its response.
 */
const MAX_DELAY_MS = 120_000;

/**
 * Counts a static member's abandoned joins: JoinGroup requests that had no member id and got no response.
 *
 * If such a request reaches the coordinator late, it looks like a second process with the same `group.instance.id`, and
 * the coordinator fences this member. The member may therefore ignore one fencing error per abandoned join. It must not
 * ignore more, or two real processes could keep fencing each other forever.
 */
export class AbandonedJoins {
  #count = 0;
  #untilMs = Infinity;

  sent(): void {
    this.#count = this.#inFlight + 1;
    this.#untilMs = Infinity;
  }

  responded(): void {
    this.#count -= 1;
    this.#untilMs = performance.now() + MAX_DELAY_MS;
  }

  /**
   * Called after a fencing error. Returns true if the error may be ignored, because one of this member's own unanswered
   * JoinGroup requests may have caused it. Each such request excuses only one error.
   */
  takeOne(): boolean {
    if (this.#inFlight === 0) return false;
    this.#count -= 1;
    return true;
  }

  get #inFlight(): number {
    return performance.now() < this.#untilMs ? this.#count : 0;
  }
}
