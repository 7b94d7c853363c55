import type { Log } from './Log';

export const STORES = ['zookeeper', 'kafka'] as const;
export type Store = (typeof STORES)[number];
export type GroupKind = 'zookeeper' | 'zookeeper with offsets in Kafka' | 'coordinator' | 'migrated';

/** An offset, with the log in which it was committed. That log's topic may have been recreated since. */
export interface LogOffset {
  readonly log: Log;
  readonly offset: number;
}

/** The model of a group: what it has stored, and so where its members must start. */
export class Group {
  readonly name: string;
  kind: GroupKind;
  /** The offsets in each store, by `Log.name`. */
  readonly #stored: Record<Store, Map<string, LogOffset>> = { zookeeper: new Map(), kafka: new Map() };
  readonly #hasTopicIds: boolean;

  constructor(name: string, kind: GroupKind, { hasTopicIds }: { readonly hasTopicIds: boolean }) {
    this.name = name;
    this.kind = kind;
    this.#hasTopicIds = hasTopicIds;
  }

  /** The store that the members use. */
  get store(): Store {
    return this.kind === 'zookeeper' ? 'zookeeper' : 'kafka';
  }

  /** Whether the commands get `--zookeeper`. Without topic ids, only ZooKeeper can tell two logs of one name apart. */
  get needsZookeeper(): boolean {
    return this.kind !== 'coordinator' || !this.#hasTopicIds;
  }

  /** The stores that the commands can see. */
  get visibleStores(): readonly Store[] {
    return this.needsZookeeper ? STORES : ['kafka'];
  }

  offsetsIn(store: Store): LogOffset[] {
    return [...this.#stored[store].values()];
  }

  /** Returns the offset in `store` for the partition of `log`, which may be that of an earlier log. */
  offsetIn(store: Store, log: Log): LogOffset | undefined {
    return this.#stored[store].get(log.name);
  }

  /** Returns the offset that a change of `store` replaces. Where `store` has none, that is the other store's. */
  replacedOffset(store: Store, log: Log): LogOffset | undefined {
    return [store, ...this.visibleStores].map((one) => this.offsetIn(one, log)).find(Boolean);
  }

  commit(store: Store, at: LogOffset): void {
    this.#stored[store].set(at.log.name, at);
  }

  /** Deletes the offsets of `topic`, or of all topics. */
  delete(store: Store, topic?: string): void {
    for (const { log } of this.offsetsIn(store))
      if (topic === undefined || log.topic === topic) this.#stored[store].delete(log.name);
  }
}

/** True if a member can start at the offset, whatever its `auto.offset.reset`. */
export function isValid(stored: LogOffset | undefined, log: Log): stored is LogOffset {
  return stored?.log === log && stored.offset === log.clamp(stored.offset);
}

/** Without a valid offset, all of the log is unread. */
export function firstUnread(stored: LogOffset | undefined, log: Log): number {
  return isValid(stored, log) ? stored.offset : log.start;
}
