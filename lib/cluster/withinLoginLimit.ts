import type { Deadline } from '../common/Deadline';
import { delay } from '../common/delay';
import { TooManyLogins } from '../kafka/connection/logIn';

/** The minimum backoff after a throttled login. It is one second because Amazon MSK limits logins per second. */
const MIN_PAUSE_MS = 1_000;
/** The maximum random addition to the backoff, so that clients that were throttled together do not retry together. */
const JITTER_MS = 1_000;

/**
 * Calls `connect`, and retries with a backoff while the broker throttles logins. Rejects with the last throttling error
 * if the deadline leaves no time for another attempt, or if `deadline.signal` is aborted during a backoff.
 */
export async function withinLoginLimit<T>(deadline: Deadline, connect: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await connect();
    } catch (error) {
      const pauseMs = MIN_PAUSE_MS + Math.random() * JITTER_MS;
      if (!(error instanceof TooManyLogins) || pauseMs >= deadline.leftMs) throw error;
      await delay(pauseMs, deadline.signal);
      if (deadline.signal.aborted) throw error;
    }
  }
}
