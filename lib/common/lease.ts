/** How long this member is certain to own its partitions. */
export interface Lease {
  /** Nothing is delivered after this time, compared with Date.now(). */
  readonly endsAtMs: number;
  /**
   * Whether the monotonic clock agrees. Must be checked once per turn of the event loop, because the wall clock may be
   * set back.
   */
  readonly isValid: boolean;
  /** Calls back when the lease is renewed, which may never happen. */
  whenValid(callback: () => void): void;
}

/**
 * - `connected`: requests are sent. Next states: `suspended`, `lost`, `closed`.
 * - `suspended`: there is no connection, but the session may be alive. Requests wait. Next states: all others.
 * - `lost`: final. The server has ended the session, or its lease has expired. Its ephemeral nodes may be
 *   gone.
 * - `closed`: final. `close` was called.
 */
export type SessionState = 'connected' | 'suspended' | 'lost' | 'closed';

/**
 * A moment by two clocks. The monotonic clock cannot be changed, but on Linux it stops while the machine is suspended.
 * The wall clock continues then, but can be changed.
 */
export interface Moment {
  /** performance.now() */
  readonly ms: number;
  /** Date.now() */
  readonly wallMs: number;
}

export function thisMoment(): Moment {
  return { ms: performance.now(), wallMs: Date.now() };
}
