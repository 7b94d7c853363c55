import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';

/** Request counters and latency statistics, as shown by the four-letter commands `srvr` and `cons`. */
export class Traffic {
  received = 0;
  sent = 0;
  #count = 0;
  #totalMs = 0;
  #minMs = Infinity;
  #maxMs = 0;

  /** Records the latency of a request that has received a response. */
  responded(latencyMs: number): void {
    const wholeMs = Math.floor(latencyMs);
    this.#count += 1;
    this.#totalMs += wholeMs;
    this.#minMs = Math.min(this.#minMs, wholeMs);
    this.#maxMs = Math.max(this.#maxMs, wholeMs);
  }

  get minMs(): number {
    return this.#minMs === Infinity ? 0 : this.#minMs;
  }

  get averageMs(): number {
    return this.#count === 0 ? 0 : this.#totalMs / this.#count;
  }

  /** Formats the average latency as a real server does: as an integer in 3.4, and with up to four decimals in 3.8. */
  averageText(release: ZookeeperRelease): string {
    if (release === '3.4') return String(Math.floor(this.averageMs));
    const rounded = Math.round(this.averageMs * 10_000) / 10_000;
    return Number.isInteger(rounded) ? `${rounded}.0` : String(rounded);
  }

  get maxMs(): number {
    return this.#maxMs;
  }

  reset(): void {
    this.received = this.sent = this.#count = this.#totalMs = this.#maxMs = 0;
    this.#minMs = Infinity;
  }
}
