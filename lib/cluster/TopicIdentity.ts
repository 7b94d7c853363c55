import type { MonotonicMs } from '../common/delay';

/** A stored position, with what is known about the log that it belongs to. */
export interface StoredPosition {
  readonly nextOffset: number;
  /** The epoch of the message before it; `NO_EPOCH` if that is unknown, as always in ZooKeeper. */
  readonly leaderEpoch: number;
  /** Only a member that remembers the position knows this. */
  readonly topic?: TopicIdentity | null;
}

/** A topic that a broker has confirmed is taken to exist for this long. */
export const CONFIRMED_MS = 1_000;

/**
 * One topic in one cluster, from its creation to its replacement. Offsets and leader epochs mean something only within
 * it: a topic that is created again starts both at 0.
 */
export class TopicIdentity {
  /** Null if the brokers have no topic ids (before Kafka 2.8). A topic gets one when they are upgraded. */
  id: string | null = null;
  /** Whether we have seen it replace an earlier topic of this name. All its messages are then new to the group. */
  isRecreated: boolean;
  /** Whether another topic has taken its name, or its cluster was replaced. Its positions are never committed. */
  isGone = false;
  /** Whether the only broker that describes it reports an id that is new to us. */
  hasUnconfirmedId = false;
  /** Whether it has shown a sign of a deletion since it was last confirmed. */
  mayBeDeleted = false;
  /** Whether nobody has listed it for so long that it counts as deleted. It may still come back. */
  isDeleted = false;
  /** Whether it may be deleted, and ZooKeeper could not be asked about it. */
  #isUnchecked = false;
  #confirmedMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  constructor(isRecreated = false) {
    this.isRecreated = isRecreated;
  }

  /** Whether a commit can rely on it without a metadata request. */
  get isConfirmed(): boolean {
    return performance.now() - this.#confirmedMs < CONFIRMED_MS;
  }

  /** Whether it may have been replaced. Until that is settled, nothing is committed. */
  get isContested(): boolean {
    return this.hasUnconfirmedId || this.#isUnchecked;
  }

  /** A broker has just accepted its id. */
  confirm(): void {
    this.#confirmedMs = performance.now();
    this.mayBeDeleted = this.hasUnconfirmedId = this.#isUnchecked = false;
  }

  /** A broker has stopped serving one of its partitions, or nobody lists it. */
  markMaybeDeleted(): void {
    this.expireConfirmation();
    this.mayBeDeleted = true;
  }

  askedZookeeper(hasResponded: boolean): void {
    this.#isUnchecked = this.mayBeDeleted && !hasResponded;
  }

  /** The next commit must ask. */
  expireConfirmation(): void {
    this.#confirmedMs = Number.NEGATIVE_INFINITY;
  }
}
