import type { ResolvedConfig } from '../config/configTable';

/**
 * We request only as much as a byte quota delays for about this long: the smaller the response, the sooner it arrives. A quota
 * on request time, which smaller fetches do not help, never delays longer (`quota.window.size.seconds`).
 */
const WANTED_HOLD_MS = 1_000;
/** What is left of the limit after the broker has dropped a response, with a long delay and with a short one. */
const LONG_CUT = 0.25;
/** Not 1: older brokers never serve a fetch that exceeds the byte quota of their whole window, even if only just. */
const SHORT_CUT = 0.99;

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
  readonly #holdsBack: boolean;
  readonly #maxBytes: number;
  #limitBytes: number;

  constructor(version: number, config: ResolvedConfig) {
    this.#holdsBack = holdsBack(version);
    this.#maxBytes = config['fetch.max.bytes'];
    // A large response could be delayed for minutes.
    this.#limitBytes = Math.min(
      this.#maxBytes,
      this.#holdsBack ? config['fetch.message.max.bytes'] : Infinity,
    );
  }

  get limitBytes(): number {
    return this.#limitBytes;
  }

  /** Adapts the limit to a response, and returns how long the broker will still ignore requests. */
  adapt(response: PacedResponse): number {
    this.#limitBytes = Math.max(1, Math.min(this.#maxBytes, Math.floor(this.#wantedAfter(response))));
    return Math.max(0, response.throttleMs - response.tookMs);
  }

  #wantedAfter({ throttleMs, bytes }: PacedResponse): number {
    if (throttleMs > WANTED_HOLD_MS)
      return bytes === 0 ? this.#limitBytes * LONG_CUT : (bytes * WANTED_HOLD_MS) / throttleMs;
    const isDropped = throttleMs > 0 && bytes === 0 && !this.#holdsBack;
    return this.#limitBytes * (isDropped ? SHORT_CUT : 2);
  }
}

/** Brokers from 0.9 to 1.1 enforce a quota by delaying the response itself. */
export function holdsBack(version: number): boolean {
  return version >= 1 && version <= 7;
}
