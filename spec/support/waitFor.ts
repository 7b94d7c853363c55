import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';

/**
 * The default timeout of a wait. It only detects hangs and does not assert speed, because a busy machine takes many
 * times as long as an idle one.
 */
export const WAIT_LIMIT_MS = 30_000;

/**
 * The slack that specs add to a time limit, to allow for a busy machine. To prove that a call does not wait for some
 * timeout, a spec must set that timeout much higher than this slack.
 */
export const BUSY_MS = 10_000;

/** How long a member may take to join. It may have to outwait two sessions of a crashed member, of 45 s each. */
export const JOIN_LIMIT_MS = 150_000;

export interface WaitOptions {
  /** The wait fails after this time without a truthy value. Default: WAIT_LIMIT_MS. */
  readonly timeoutMs?: number;
  /** What the caller is waiting for, for the error message. */
  readonly description: string;
  readonly intervalMs?: number;
  /** Additional information for the error, such as the last lines of a log. */
  readonly details?: () => string;
}

type Truthy<T> = Exclude<T, false | 0 | '' | null | undefined>;

/**
 * Calls `condition` repeatedly and resolves with its first truthy value. If `condition` throws, polling continues,
 * because the polled service is often still starting.
 */
export async function waitFor<T>(
  condition: () => T | Promise<T>,
  { timeoutMs = WAIT_LIMIT_MS, description, intervalMs = 20, details }: WaitOptions,
): Promise<Truthy<T>> {
  const end = Date.now() + timeoutMs;
  for (;;) {
    let last: string;
    let cause: unknown;
    try {
      const left = Math.max(end - Date.now(), 1);
      const value = await withDeadline(Promise.resolve(condition()), left, description);
      if (value) return value as Truthy<T>;
      last = inspect(value, { depth: 5 });
    } catch (error) {
      cause = error;
      last = error instanceof Error ? `the error "${error.message}"` : inspect(error);
    }
    if (Date.now() + intervalMs > end) {
      const more = details === undefined ? '' : `\n${details()}`;
      throw new Error(
        `Waited ${timeoutMs} ms without success for: ${description}. Last seen: ${last}${more}`,
        {
          cause,
        },
      );
    }
    await delay(intervalMs);
  }
}

/** Rejects if the promise does not settle in time, with the `details` of that moment. This does not stop the work. */
export async function withDeadline<T>(
  promise: Promise<T>,
  timeoutMs: number,
  description: string,
  details?: () => string,
): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () =>
        reject(
          new Error(`Not settled within ${timeoutMs} ms: ${description}${details ? `\n${details()}` : ''}`),
        ),
      timeoutMs,
    );
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
