/**
 * The period during which this member is certain to own its partitions, because its session cannot have expired yet.
 */
export interface Lease {
  /** The `Date.now()` time at which the lease expires. No message may be delivered after this time. */
  readonly endsAtMs: number;
  /**
   * True if neither the wall clock nor the monotonic clock says that the lease has expired.
   *
   * For frequent checks, it is cheaper to compare `Date.now()` with `endsAtMs`. That alone is not safe, because the
   * wall clock can be set back. So also read this property once per iteration of the event loop.
   */
  readonly isValid: boolean;
  /** Calls `callback` when the lease is next renewed, which may never happen. */
  whenValid(callback: () => void): void;
}

/**
 * The state of a session:
 *
 * - `connected`: requests are sent. Next states: `suspended`, `lost`, `closed`.
 * - `suspended`: there is no connection, but the session may be alive. Requests wait. Any other state can follow.
 * - `lost`: the server has ended the session, or it may have expired. Its ephemeral znodes may be gone. This is final.
 * - `closed`: `close` was called. This is final.
 */
export type SessionState = 'connected' | 'suspended' | 'lost' | 'closed';

/**
 * A point in time, read from both the monotonic clock and the wall clock. The monotonic clock cannot be set, but on
 * Linux it stops while the machine is suspended. The wall clock keeps running during a suspension, but can be set.
 */
export interface Moment {
  /** The monotonic time, from `performance.now()`. */
  readonly ms: number;
  /** The wall clock time, from `Date.now()`. */
  readonly wallMs: number;
}

export function thisMoment(): Moment {
  return { ms: performance.now(), wallMs: Date.now() };
}
