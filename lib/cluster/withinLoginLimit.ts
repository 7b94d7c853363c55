import type { Deadline } from '../common/Deadline';
import { delay } from '../common/delay';
import { TooManyLogins } from '../kafka/connection/logIn';

/** Amazon MSK counts logins per second. */
const MIN_PAUSE_MS = 1_000;
/** So that clients that were refused together do not return together. */
const JITTER_MS = 1_000;

/**
 * Connects again after a pause while the broker refuses logins because it gets too many. Rejects with the last refusal
 * when the deadline leaves no time for another attempt, or its signal is aborted during a pause.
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
