import { FetchSession, type PartitionOutcome, type WantedPartition } from './FetchSession';

/** A session is safe from eviction for this long. */
const MIN_LIFETIME_MS = 120_000;
/** Brokers use different ids, so that a session that is sent to the wrong broker is not found. */
const IDS_PER_BROKER = 10_000_000;

/** The fetch sessions of one broker. */
export class FetchSessions {
  readonly #sessions = new Map<number, FetchSession>();
  readonly #slots: () => number;
  #lastId: number;

  /** @param slots - max.incremental.fetch.session.cache.slots */
  constructor(brokerId: number, slots: () => number) {
    this.#lastId = brokerId * IDS_PER_BROKER;
    this.#slots = slots;
  }

  get(id: number): FetchSession | undefined {
    return this.#sessions.get(id);
  }

  /** Returns the id of a new session, or 0 if there is no room for it. */
  open(usesTopicIds: boolean, outcomes: ReadonlyMap<WantedPartition, PartitionOutcome>): number {
    if (this.#sessions.size >= this.#slots() && !this.#evictFor(outcomes.size)) return 0;
    const id = (this.#lastId += 1);
    this.#sessions.set(id, new FetchSession(id, usesTopicIds, outcomes));
    return id;
  }

  close(id: number): void {
    this.#sessions.delete(id);
  }

  /** Their ids are not used again. */
  closeAll(): void {
    this.#sessions.clear();
  }

  /** Closes an unused session, or else an old one with fewer partitions. Returns false if there is none. */
  #evictFor(size: number): boolean {
    const sessions = [...this.#sessions.values()].sort((a, b) => a.size - b.size);
    const evicted =
      sessions.find(({ usedMs }) => Date.now() - usedMs > MIN_LIFETIME_MS) ??
      sessions.find((one) => one.usedMs - one.createdMs > MIN_LIFETIME_MS && one.size < size);
    return evicted !== undefined && this.#sessions.delete(evicted.id);
  }
}
