import { type Generation, isSince } from '../protocol/Generation';
import { AppendRefusal } from './AppendRefusal';
import type { BatchHeader } from './recordBatch';

/** Number of batches per producer that a broker remembers. */
const KNOWN_BATCHES = 5;
const MAX_SEQUENCE = 0x7fff_ffff;

/** A batch that was appended. */
interface KnownBatch {
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly maxTimestampMs: number;
}

interface ProducerState {
  readonly epoch: number;
  /** The last batches of this epoch, in order; at least one. */
  readonly batches: readonly KnownBatch[];
}

/** What a log knows about idempotent producers. It uses this to find duplicate and missing batches. */
export class ProducerStates {
  readonly #generation: Generation;
  /** By producer id. */
  readonly #states = new Map<number, ProducerState>();

  constructor(generation: Generation) {
    this.#generation = generation;
  }

  /** Returns the batch if it was appended before. */
  duplicateOf({ producerId, producerEpoch, ...batch }: BatchHeader): KnownBatch | null {
    const state = this.#states.get(producerId);
    if (state?.epoch !== producerEpoch) return null;
    const lastSequence = lastSequenceOf(batch);
    const same = state.batches.find(
      (known) => known.baseSequence === batch.baseSequence && known.lastSequence === lastSequence,
    );
    return same ?? null;
  }

  /** Throws AppendRefusal unless the batch is the next one of its producer. */
  check({ producerId, producerEpoch, baseSequence }: BatchHeader): void {
    const state = this.#states.get(producerId);
    if (state === undefined) {
      // From 2.5 on, a producer that the log does not know (any more) may start with any sequence number (KIP-360).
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

  /** Forgets the batches that a truncation has removed. */
  forgetFrom(offset: number): void {
    for (const [producerId, { epoch, batches }] of this.#states) {
      const kept = batches.filter(({ lastOffset }) => lastOffset < offset);
      if (kept.length === 0) this.#states.delete(producerId);
      else this.#states.set(producerId, { epoch, batches: kept });
    }
  }

  /** Forgets producers whose batches were deleted; brokers from 2.5 on remember them. */
  forgetBefore(offset: number): void {
    if (isSince(this.#generation, '3.9')) return;
    for (const [producerId, { batches }] of this.#states) {
      if ((batches.at(-1)?.lastOffset ?? -1) < offset) this.#states.delete(producerId);
    }
  }
}

/** After the largest int32, sequence numbers start at 0 again. */
function lastSequenceOf({
  baseSequence,
  baseOffset,
  lastOffset,
}: Pick<BatchHeader, 'baseSequence' | 'baseOffset' | 'lastOffset'>): number {
  return (baseSequence + lastOffset - baseOffset) % (MAX_SEQUENCE + 1);
}
