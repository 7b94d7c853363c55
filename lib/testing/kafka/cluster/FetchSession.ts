/** A partition as a request names it. */
export interface NamedPartition {
  /** Null if no topic had the id when the request arrived. */
  readonly topic: string | null;
  /** Null before version 13. */
  readonly topicId: string | null;
  readonly partition: number;
}

/** What a client wants of a partition. */
export interface WantedPartition extends NamedPartition {
  readonly fetchOffset: number;
  readonly partitionMaxBytes: number;
  readonly currentLeaderEpoch: number;
  readonly lastFetchedEpoch: number;
}

/** What a session needs to know about the response for a partition. */
export interface PartitionOutcome {
  /** -1 with an error, so the partition is reported again when the error is over. */
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly hasRecords: boolean;
  /** An error, a nearer replica or a diverging epoch. */
  readonly isRefused: boolean;
}

interface Entry {
  wanted: WantedPartition;
  /** Null until the first response. */
  reported: PartitionOutcome | null;
}

const MAX_EPOCH = 0x7fff_ffff;

/** The partitions that a client has named in earlier requests, and what it was told about them (KIP-227). */
export class FetchSession {
  readonly id: number;
  readonly usesTopicIds: boolean;
  readonly createdMs = Date.now();
  /** In the order in which they are read. */
  readonly #entries = new Map<string, Entry>();
  #epoch = 1;
  #usedMs = this.createdMs;

  /** @param outcomes - of the full request that starts the session */
  constructor(id: number, usesTopicIds: boolean, outcomes: ReadonlyMap<WantedPartition, PartitionOutcome>) {
    this.id = id;
    this.usesTopicIds = usesTopicIds;
    for (const [wanted, reported] of outcomes) this.#entries.set(keyOf(wanted), { wanted, reported });
  }

  /** The epoch of the next request. */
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

  /** Applies an incremental request. A topic id keeps the name that it once had, even if the topic is deleted. */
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
   * Notes the outcome for a partition, and returns true if the response has to include it. A partition with records is
   * read last from now on, so that it cannot starve the others.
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
