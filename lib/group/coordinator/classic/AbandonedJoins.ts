/**
 * The longest delay with which an abandoned JoinGroup request is expected to reach the coordinator. The delay is
 * measured from the moment when a later JoinGroup gets its response.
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

  /** Returns true if an abandoned join may have caused a fencing error, and removes that join from the count. */
  takeOne(): boolean {
    if (this.#inFlight === 0) return false;
    this.#count -= 1;
    return true;
  }

  get #inFlight(): number {
    return performance.now() < this.#untilMs ? this.#count : 0;
  }
}
