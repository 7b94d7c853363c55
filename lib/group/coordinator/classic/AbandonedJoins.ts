/** How long a request may still be in flight after a later one got its response. */
const MAX_DELAY_MS = 120_000;

/**
 * Counts the joins without a member id that got no response. If one of them arrives late, the coordinator mistakes it for a second
 * process with the same `group.instance.id`, and fences this member. Each of them explains only one such error, so two real
 * processes cannot push each other out forever.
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

  /** Whether one of them may have fenced this member. It no longer counts afterwards. */
  takeOne(): boolean {
    if (this.#inFlight === 0) return false;
    this.#count -= 1;
    return true;
  }

  get #inFlight(): number {
    return performance.now() < this.#untilMs ? this.#count : 0;
  }
}
