import { FetchSession, type PartitionOutcome, type WantedPartition } from './FetchSession';

/** How long a fetch session is protected from eviction. */
const MIN_LIFETIME_MS = 120_000;
/**
 * The size of each broker's range of fetch session ids. The ranges are disjoint, so that a broker does not recognize a
 * session id that belongs to another broker.
 */
const IDS_PER_BROKER = 10_000_000;

/** The fetch sessions of one broker. */
export class FetchSessions {
  readonly #sessions = new Map<number, FetchSession>();
  readonly #slots: () => number;
  #lastId: number;

  /** @param slots - returns the maximum number of sessions (max.incremental.fetch.session.cache.slots) */
  constructor(brokerId: number, slots: () => number) {
    this.#lastId = brokerId * IDS_PER_BROKER;
    this.#slots = slots;
  }

  get(id: number): FetchSession | undefined {
    return this.#sessions.get(id);
  }

  /** Opens a fetch session and returns its id. Returns 0 if the session cache is full. */
  open(usesTopicIds: boolean, outcomes: ReadonlyMap<WantedPartition, PartitionOutcome>): number {
    if (this.#sessions.size >= this.#slots() && !this.#evictFor(outcomes.size)) return 0;
    const id = (this.#lastId += 1);
    this.#sessions.set(id, new FetchSession(id, usesTopicIds, outcomes));
    return id;
  }

  close(id: number): void {
    this.#sessions.delete(id);
  }

  /** Closes all fetch sessions. Their ids are not reused. */
  closeAll(): void {
    this.#sessions.clear();
  }

  /**
   * Evicts a fetch session to make room for a new session with `size` partitions. Returns false if no session can be
   * evicted. The candidates are, in order of preference:
   * 1. A session that has been idle for longer than MIN_LIFETIME_MS.
   * 2. A session that has been in use for longer than MIN_LIFETIME_MS and has fewer than `size` partitions.
   */
  #evictFor(size: number): boolean {
    const sessions = [...this.#sessions.values()].sort((a, b) => a.size - b.size);
    const evicted =
      sessions.find(({ usedMs }) => Date.now() - usedMs > MIN_LIFETIME_MS) ??
      sessions.find((one) => one.usedMs - one.createdMs > MIN_LIFETIME_MS && one.size < size);
    return evicted !== undefined && this.#sessions.delete(evicted.id);
  }
}
