import type { Message } from '../../../../lib';
import { keyOf } from '../../../../lib/common/partitionNames';
import type { Draw } from '../../../support/Draw';
import { nowMs } from '../check/History';
import { LATE_KEY, LONG_DELAY_MS } from '../plan/Schedule';
import type { Recorder } from './recordEvents';

/**
 * The upper bounds for a message's random delay. Each delayed message gets one of them. The larger bound exceeds the
 * drain timeout (at most 2 s in runs with random faults), so a delay can outlast a rebalance's wait for running
 * handlers. It is still shorter than the time that the group gets to recover after the faults.
 */
const LONGEST_DELAYS_MS = [300, 3_000];

/**
 * Provides the `notBefore` option for a member's loops. The option delays a random share of the messages, until the
 * signal `calm` is aborted to let the group settle or the member shut down.
 */
export class Delays {
  readonly #share: number;
  readonly #draw: Draw;
  readonly #record: Recorder;
  readonly #calm: AbortSignal;
  /**
   * The due time of each message, by partition and offset. It is cached so that a message keeps its due time after a
   * seek, a rebalance or the start of a new loop.
   */
  readonly #dueTimes = new Map<string, number>();

  constructor(share: number, draw: Draw, record: Recorder, calm: AbortSignal) {
    this.#share = share;
    this.#draw = draw;
    this.#record = record;
    this.#calm = calm;
  }

  readonly notBefore = (raw: Message): number => {
    const key = `${keyOf(raw)} ${raw.offset}`;
    const known = this.#dueTimes.get(key);
    if (known !== undefined) return known;
    const isLate = raw.key?.toString() === LATE_KEY;
    if (!isLate && (this.#calm.aborted || !this.#draw.chance(this.#share))) {
      this.#dueTimes.set(key, 0);
      return 0;
    }
    const delayMs = isLate ? LONG_DELAY_MS : this.#draw.number(this.#draw.one(LONGEST_DELAYS_MS));
    this.#record({ type: 'delayed', partition: keyOf(raw), offset: raw.offset, untilMs: nowMs() + delayMs });
    // Add 1 ms, because `Date.now()` rounds down and `nowMs()` does not. Otherwise the message could be delivered just
    // before the recorded `untilMs`.
    const dueMs = Date.now() + delayMs + 1;
    this.#dueTimes.set(key, dueMs);
    return dueMs;
  };
}
