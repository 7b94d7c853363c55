/** How long a request may still be on its way after a later one was answered. */
const MAX_DELAY_MS = 120_000;

/**
 * Counts the joins without a member id that got no response. If one of them arrives late, the coordinator takes it for a second
 * process with the same `group.instance.id`, and fences this member. Each of them explains only one such error, so two real
 * processes cannot push each other out for ever.
 */
export class AbandonedJoins {
  #count = 0;
  #untilMs = Infinity;

  sent(): void {
    this.#count = this.#onTheirWay + 1;
    this.#untilMs = Infinity;
  }

  answered(): void {
    this.#count -= 1;
    this.#untilMs = performance.now() + MAX_DELAY_MS;
  }

  /** Whether one of them may have fenced this member. It no longer counts afterwards. */
  takeOne(): boolean {
    if (this.#onTheirWay === 0) return false;
    this.#count -= 1;
    return true;
  }

  get #onTheirWay(): number {
    return performance.now() < this.#untilMs ? this.#count : 0;
  }
}
