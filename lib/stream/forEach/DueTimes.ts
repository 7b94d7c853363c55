import { keyOf } from '../../common/partitionNames';
import { shownValue } from '../../common/shownValue';
import type { Message } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { Alarm } from '../Alarm';
import { catchIfPromise } from '../decoders';
import type { PartitionReader } from '../partition/PartitionReader';

/**
 * The longest timer that is set while waiting for a message's `notBefore` time. A longer wait is split into several
 * timers, because timers do not follow changes of the wall clock, and stand still while the machine is suspended.
 */
const MAX_STEP_MS = 10_000;

/**
 * A message that the option `notBefore` is holding back. It comes with the time at which it may be delivered, or with
 * the error that the `notBefore` callback has thrown for it.
 *
 * The entry applies only while this message is next in its partition, so a seek or a rebalance makes it stale.
 */
type Refused =
  | { readonly message: Message; readonly dueMs: number }
  | { readonly message: Message; readonly error: unknown };

/**
 * Applies the option `notBefore` to the messages of one partition. A message that is not due yet stays in the
 * partition's reader, and no task is created for it.
 */
export class DueTimes {
  readonly #notBefore: (raw: Message) => number;
  readonly #alarm: Alarm;
  #refused: Refused | null = null;

  constructor(notBefore: (raw: Message) => number, alarm: Alarm) {
    this.#notBefore = notBefore;
    this.#alarm = alarm;
  }

  /**
   * Returns true if the message may be delivered now. The `notBefore` callback is not called again for a message that
   * is already waiting. Otherwise a callback such as `() => Date.now() + 1000` would delay the message forever.
   */
  readonly isDue = (message: Message): boolean => {
    if (this.#refused?.message === message) return !this.#mustWait(this.#refused);
    try {
      const dueMs = checked(this.#notBefore(message), message);
      this.#refused = dueMs > Date.now() ? { message, dueMs } : null;
    } catch (error) {
      this.#refused = { message, error };
    }
    return this.#refused === null || !this.#mustWait(this.#refused);
  };

  /**
   * Returns true if an earlier call of `notBefore` is still holding back the partition's next message. If that message
   * has a due time, this also sets the timer that wakes the loop at that time.
   */
  holdsBack(reader: PartitionReader): boolean {
    const next = this.#nextIn(reader);
    return next !== null && this.#mustWait(next);
  }

  /** If `notBefore` threw an error for the reader's next message, rethrows that error. */
  assertNoError(reader: PartitionReader): void {
    const next = this.#nextIn(reader);
    if (next !== null && 'error' in next) throw next.error;
  }

  #nextIn({ buffered }: PartitionReader): Refused | null {
    return this.#refused !== null && this.#refused.message === buffered.first ? this.#refused : null;
  }

  #mustWait(refused: Refused): boolean {
    if ('error' in refused) return true;
    const leftMs = refused.dueMs - Date.now();
    if (leftMs > 0) this.#alarm.set(performance.now() + Math.min(leftMs, MAX_STEP_MS));
    return leftMs > 0;
  }
}

function checked(dueMs: unknown, message: Message): number {
  if (typeof dueMs === 'number' && !Number.isNaN(dueMs)) return dueMs;
  const shown = catchIfPromise(dueMs) ? 'a promise' : shownValue(dueMs);
  throw wrongArguments([
    `notBefore must return a number, the milliseconds since 1970, but returned ${shown} for offset ${message.offset} of ${keyOf(message)}`,
  ]);
}
