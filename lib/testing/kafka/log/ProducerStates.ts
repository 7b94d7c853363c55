import { type Generation, isSince } from '../protocol/Generation';
import { AppendRefusal } from './AppendRefusal';
import type { BatchHeader } from './recordBatch';

/** How many recent batches a broker remembers for each producer, to detect duplicates. */
const KNOWN_BATCHES = 5;
const MAX_SEQUENCE = 0x7fff_ffff;

/** The sequence numbers and offsets of a batch that has been appended to the log. */
interface KnownBatch {
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly maxTimestampMs: number;
}

interface ProducerState {
  readonly epoch: number;
  /** The producer's most recent batches in this producer epoch, oldest first. The list is never empty. */
  readonly batches: readonly KnownBatch[];
}

/** Tracks the idempotent producers of a partition, to detect duplicate batches and gaps in sequence numbers. */
export class ProducerStates {
  readonly #generation: Generation;
  /** The state of each producer, keyed by producer id. */
  readonly #states = new Map<number, ProducerState>();

  constructor(generation: Generation) {
    this.#generation = generation;
  }

  /** Returns the previously appended batch that this batch duplicates, or null if it is not a duplicate. */
  duplicateOf({ producerId, producerEpoch, ...batch }: BatchHeader): KnownBatch | null {
    const state = this.#states.get(producerId);
    if (state?.epoch !== producerEpoch) return null;
    const lastSequence = lastSequenceOf(batch);
    const same = state.batches.find(
      (known) => known.baseSequence === batch.baseSequence && known.lastSequence === lastSequence,
    );
    return same ?? null;
  }

  /** Throws an AppendRefusal unless the batch has a valid producer epoch and the next expected sequence number. */
  check({ producerId, producerEpoch, baseSequence }: BatchHeader): void {
    const state = this.#states.get(producerId);
    if (state === undefined) {
      // Since Kafka 2.5, a producer that is unknown to the log may start with any sequence number (KIP-360). Before
      // that, it must start with 0. Of the releases that embedded brokers imitate, 3.9 is the first with the new rule.
      if (isSince(this.#generation, '3.9') || baseSequence === 0) return;
      throw new AppendRefusal('UNKNOWN_PRODUCER_ID', `unknown producer ${producerId}`);
    }
    if (producerEpoch < state.epoch) {
      throw new AppendRefusal('INVALID_PRODUCER_EPOCH', `epoch ${producerEpoch} after ${state.epoch}`);
    }
    const last = state.batches.at(-1)?.lastSequence ?? MAX_SEQUENCE;
    const next = producerEpoch > state.epoch || last === MAX_SEQUENCE ? 0 : last + 1;
    if (baseSequence !== next) {
      throw new AppendRefusal('OUT_OF_ORDER_SEQUENCE_NUMBER', `sequence ${baseSequence} instead of ${next}`);
    }
  }

  /** Remembers a batch that was appended, with its offsets in the log. */
  add(batch: BatchHeader): void {
    const { producerId, producerEpoch, baseSequence, baseOffset, lastOffset, maxTimestampMs } = batch;
    const before = this.#states.get(producerId);
    const others = before?.epoch === producerEpoch ? before.batches.slice(1 - KNOWN_BATCHES) : [];
    const known = {
      baseSequence,
      lastSequence: lastSequenceOf(batch),
      baseOffset,
      lastOffset,
      maxTimestampMs,
    };
    this.#states.set(producerId, { epoch: producerEpoch, batches: [...others, known] });
  }

  /** Forgets the batches at or after `offset`, because the log has been truncated there. */
  forgetFrom(offset: number): void {
    for (const [producerId, { epoch, batches }] of this.#states) {
      const kept = batches.filter(({ lastOffset }) => lastOffset < offset);
      if (kept.length === 0) this.#states.delete(producerId);
      else this.#states.set(producerId, { epoch, batches: kept });
    }
  }

  /**
   * Forgets each producer whose batches have all been deleted from the log. `offset` is the new log start offset. Does
   * nothing when imitating Kafka 3.9 or later, because real brokers have kept such producers since 2.5.
   */
  forgetBefore(offset: number): void {
    if (isSince(this.#generation, '3.9')) return;
    for (const [producerId, { batches }] of this.#states) {
      if ((batches.at(-1)?.lastOffset ?? -1) < offset) this.#states.delete(producerId);
    }
  }
}

/** Returns the sequence number of a batch's last record. Sequence numbers wrap around to 0 after the largest int32. */
function lastSequenceOf({
  baseSequence,
  baseOffset,
  lastOffset,
}: Pick<BatchHeader, 'baseSequence' | 'baseOffset' | 'lastOffset'>): number {
  return (baseSequence + lastOffset - baseOffset) % (MAX_SEQUENCE + 1);
}
