import { keyOf } from '../../common/partitionNames';
import { shownValue } from '../../common/shownValue';
import type { Message } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import type { Alarm } from '../Alarm';
import { catchIfPromise } from '../decoders';
import type { PartitionReader } from '../partition/PartitionReader';

/** Timers do not follow the wall clock, and stand still while the machine is suspended. So a long wait has steps of this length. */
const MAX_STEP_MS = 10_000;

/** The message that was refused last. Its entry counts only while that message comes next, which a seek or a rebalance ends. */
type Refused =
  | { readonly message: Message; readonly dueMs: number }
  | { readonly message: Message; readonly error: unknown };

/** Applies `notBefore` to the messages of one partition. A message that is not due stays in its reader, and so is no task yet. */
export class DueTimes {
  readonly #notBefore: (raw: Message) => number;
  readonly #alarm: Alarm;
  #refused: Refused | null = null;

  constructor(notBefore: (raw: Message) => number, alarm: Alarm) {
    this.#notBefore = notBefore;
    this.#alarm = alarm;
  }

  /** For `PartitionReader.take`. A message that has waited is not asked about again, or `Date.now() + 1000` would never be due. */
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

  /** Whether the reader's next message is known not to be due. The alarm then rings when it is. */
  holdsBack(reader: PartitionReader): boolean {
    const next = this.#nextIn(reader);
    return next !== null && this.#mustWait(next);
  }

  /** Throws the error of `notBefore` for the reader's next message, if there was one. */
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
