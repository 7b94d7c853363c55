import type { ResolvedConfig } from '../config/configTable';

/** We request only as much as a quota delays for about this long: the smaller the response, the sooner it arrives. */
const WANTED_HOLD_MS = 1_000;
/** After a throttled response without messages, the next fetch requests this many times less. */
const CUT = 4;

export interface PacedResponse {
  /** How long the broker says that it throttles this client. */
  readonly throttleMs: number;
  /** From the request to the response. */
  readonly tookMs: number;
  readonly bytes: number;
}

/**
 * Decides how many bytes a fetch requests. Usually this is the maximum. If a broker throttles this client, it delays a
 * larger response for longer (up to 2.0), or returns nothing and ignores requests for a time (since then).
 */
export class FetchPace {
  readonly #maxBytes: number;
  #limitBytes: number;

  constructor(startBytes: number, maxBytes: number) {
    this.#limitBytes = Math.min(startBytes, maxBytes);
    this.#maxBytes = maxBytes;
  }

  get limitBytes(): number {
    return this.#limitBytes;
  }

  /** Adapts the limit to a response, and returns how long the broker will still ignore requests. */
  adapt({ throttleMs, tookMs, bytes }: PacedResponse): number {
    const wanted = bytes === 0 ? this.#limitBytes / CUT : (bytes * WANTED_HOLD_MS) / throttleMs;
    const next = throttleMs > 0 ? wanted : this.#limitBytes * 2;
    this.#limitBytes = Math.max(1, Math.min(this.#maxBytes, Math.floor(next)));
    return Math.max(0, throttleMs - tookMs);
  }
}

/** Brokers from 0.9 to 1.1 enforce a quota by delaying the response itself. */
export function holdsBack(version: number): boolean {
  return version >= 1 && version <= 7;
}

/** Starts small if the broker may delay responses: a large one could be delayed for minutes. */
export function paceFor(version: number, config: ResolvedConfig): FetchPace {
  const maxBytes = config['fetch.max.bytes'];
  return new FetchPace(holdsBack(version) ? config['fetch.message.max.bytes'] : maxBytes, maxBytes);
}
