/** Identifies a partition in a Fetch request. */
export interface NamedPartition {
  /** The topic name, or null if the request gave a topic id that was unknown when the request arrived. */
  readonly topic: string | null;
  /** The topic id, or null for Fetch versions before 13, which identify topics by name. */
  readonly topicId: string | null;
  readonly partition: number;
}

/** A partition in a Fetch request, with the client's fetch parameters for it. */
export interface WantedPartition extends NamedPartition {
  readonly fetchOffset: number;
  readonly partitionMaxBytes: number;
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
}

/** The parts of a partition's fetch result that a fetch session compares to decide whether anything has changed. */
export interface PartitionOutcome {
  /**
   * The high watermark, or -1 if fetching the partition failed. When the partition recovers, the value changes from -1
   * to a real offset. That change makes the next incremental Fetch response include the partition, so the client learns
   * of the recovery.
   */
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly hasRecords: boolean;
  /**
   * True if the broker did not read the partition's log. The result then contains one of three things instead of
   * records: an error, a redirect to a preferred read replica, or a diverging leader epoch.
   */
  readonly isRefused: boolean;
}

interface Entry {
  wanted: WantedPartition;
  /** The last fetch result for the partition, or null before the first response. */
  reported: PartitionOutcome | null;
}

const MAX_EPOCH = 0x7fff_ffff;

/**
 * An incremental fetch session (KIP-227). It remembers the partitions that a client has requested, and the last result
 * for each of them.
 */
export class FetchSession {
  readonly id: number;
  readonly usesTopicIds: boolean;
  readonly createdMs = Date.now();
  /** The partitions of the session, in the order in which the broker reads them. */
  readonly #entries = new Map<string, Entry>();
  #epoch = 1;
  #usedMs = this.createdMs;

  /** @param outcomes - the result for each partition of the full Fetch request that opens the session */
  constructor(id: number, usesTopicIds: boolean, outcomes: ReadonlyMap<WantedPartition, PartitionOutcome>) {
    this.id = id;
    this.usesTopicIds = usesTopicIds;
    for (const [wanted, reported] of outcomes) this.#entries.set(keyOf(wanted), { wanted, reported });
  }

  /** The session epoch that the next request must have. */
  get epoch(): number {
    return this.#epoch;
  }

  get usedMs(): number {
    return this.#usedMs;
  }

  get size(): number {
    return this.#entries.size;
  }

  get partitions(): readonly WantedPartition[] {
    return Array.from(this.#entries.values(), ({ wanted }) => wanted);
  }

  /**
   * Updates the session's partitions from an incremental Fetch request, and increments the session epoch.
   *
   * A request may identify a topic by an id that the broker does not know yet. Each call tries again to resolve such
   * ids to topic names. Once a name has been found, the session keeps it, even if the topic is later deleted.
   */
  advance(
    changed: readonly WantedPartition[],
    forgotten: readonly NamedPartition[],
    nameOf: (topicId: string | null) => string | null,
  ): void {
    this.#epoch = this.#epoch === MAX_EPOCH ? 1 : this.#epoch + 1;
    this.#usedMs = Date.now();
    for (const wanted of changed) {
      const entry = this.#entries.get(keyOf(wanted));
      if (entry === undefined) this.#entries.set(keyOf(wanted), { wanted, reported: null });
      else entry.wanted = { ...wanted, topic: entry.wanted.topic };
    }
    for (const named of forgotten) this.#entries.delete(keyOf(named));
    for (const entry of this.#entries.values()) {
      if (entry.wanted.topic === null)
        entry.wanted = { ...entry.wanted, topic: nameOf(entry.wanted.topicId) };
    }
  }

  /**
   * Saves the fetch result for a partition, and returns true if the response has to include the partition. If the
   * result contains records, the partition will be read last in the next fetch, so that it cannot starve the other
   * partitions.
   */
  report(wanted: WantedPartition, outcome: PartitionOutcome): boolean {
    const key = keyOf(wanted);
    const before = this.#entries.get(key)?.reported;
    if (outcome.hasRecords) this.#entries.delete(key);
    this.#entries.set(key, { wanted, reported: outcome });
    const isSame =
      before?.highWatermark === outcome.highWatermark && before.logStartOffset === outcome.logStartOffset;
    return outcome.hasRecords || outcome.isRefused || !isSame;
  }
}

export function keyOf({ topic, topicId, partition }: NamedPartition): string {
  return `${topicId ?? topic} ${partition}`;
}
