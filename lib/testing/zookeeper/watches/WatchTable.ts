import type { AccessEntry } from '../acl/AccessEntry';

/** The protocol's numeric codes for the types of watch events. */
export const EVENT = { created: 1, deleted: 2, changed: 3, children: 4 } as const;

export type EventType = keyof typeof EVENT;

/** A client connection that can receive watch events. */
export interface Watcher {
  /** Id of the connection's session. */
  readonly sessionIdText: string;
  /**
   * Sends a watch event to the client, ahead of any later response.
   * @param acl - the znode's ACL, which decides whether the client may see the event, or null to skip that check
   */
  notify(type: EventType, path: string, acl: readonly AccessEntry[] | null): void;
}

export type WatchMode = 'once' | 'persistent' | 'recursive';

/** Stores one kind of watches, either data watches or child watches. */
export class WatchTable {
  readonly #watchers = new Map<string, Set<Watcher>>();
  /**
   * The watched paths of each watcher. As on real servers, a watcher stays in the map after its last watch has fired,
   * so it is still included in `watcherCount`.
   */
  readonly #paths = new Map<Watcher, Set<string>>();
  /**
   * The mode of each persistent or recursive watch, by watcher and path. A watch that is not listed has the mode
   * 'once'.
   */
  readonly #modes = new Map<Watcher, Map<string, WatchMode>>();
  /**
   * The number of recursive watches. While it is 0, triggering an event does not need to search a znode's ancestors.
   */
  #recursiveCount = 0;

  get watcherCount(): number {
    return this.#paths.size;
  }

  get pathCount(): number {
    return this.#watchers.size;
  }

  get watchCount(): number {
    let count = 0;
    for (const watchers of this.#watchers.values()) count += watchers.size;
    return count;
  }

  get watchersByPath(): ReadonlyMap<string, ReadonlySet<Watcher>> {
    return this.#watchers;
  }

  get pathsByWatcher(): ReadonlyMap<Watcher, ReadonlySet<string>> {
    return this.#paths;
  }

  /**
   * Adds a watch. A watcher can have only one watch per path in this table, so the new watch replaces any existing one.
   * That is so even if the existing watch is persistent and the new one fires only once.
   */
  add(path: string, watcher: Watcher, mode: WatchMode): void {
    entryOf(this.#watchers, path, () => new Set()).add(watcher);
    entryOf(this.#paths, watcher, () => new Set()).add(path);
    this.#setMode(path, watcher, mode);
  }

  /** Removes a watcher's watch on a path. Returns true if there was such a watch. */
  remove(path: string, watcher: Watcher): boolean {
    if (this.#paths.get(watcher)?.delete(path) !== true) return false;
    this.#dropFromPath(path, watcher);
    this.#setMode(path, watcher, 'once');
    return true;
  }

  removeAll(watcher: Watcher): void {
    for (const path of this.#paths.get(watcher) ?? []) {
      this.#dropFromPath(path, watcher);
      this.#setMode(path, watcher, 'once');
    }
    this.#paths.delete(watcher);
  }

  /**
   * Answers a checkWatches request. Returns true if any client watches the path, because real servers do not check that
   * the watch belongs to the asking client (`watcher`).
   */
  contains(path: string, watcher: Watcher): boolean {
    if (this.#watchers.has(path)) return true;
    return this.#modeOf(path, watcher) === 'recursive';
  }

  /**
   * Triggers the watches on a path, and sends the event to their watchers. One-time watches are removed.
   *
   * @param informed - watchers that have already received this event. It is not sent to them again.
   * @returns all watchers whose watch was triggered, including those in `informed`
   */
  trigger(
    type: EventType,
    path: string,
    acl: readonly AccessEntry[],
    informed: ReadonlySet<Watcher> | null = null,
  ): ReadonlySet<Watcher> {
    const notified = new Set<Watcher>();
    for (const watcher of this.#watchers.get(path) ?? []) this.#take(type, path, watcher, notified);
    if (this.#recursiveCount > 0 && type !== 'children') this.#takeFromParents(path, notified);
    for (const watcher of notified) {
      if (informed?.has(watcher) !== true) watcher.notify(type, path, acl);
    }
    return notified;
  }

  #take(type: EventType, path: string, watcher: Watcher, notified: Set<Watcher>): void {
    const mode = this.#modeOf(path, watcher);
    // A recursive watch gets no 'children' event, because it gets a created or deleted event for the child itself.
    if (mode === 'recursive' && type === 'children') return;
    notified.add(watcher);
    if (mode !== 'once') return;
    this.#paths.get(watcher)?.delete(path);
    this.#dropFromPath(path, watcher);
  }

  #takeFromParents(path: string, notified: Set<Watcher>): void {
    for (let above = path; above !== '/' && above !== '';) {
      above = above.slice(0, above.lastIndexOf('/')) || '/';
      for (const watcher of this.#watchers.get(above) ?? []) {
        if (this.#modeOf(above, watcher) === 'recursive') notified.add(watcher);
      }
    }
  }

  #modeOf(path: string, watcher: Watcher): WatchMode {
    return this.#modes.get(watcher)?.get(path) ?? 'once';
  }

  #setMode(path: string, watcher: Watcher, mode: WatchMode): void {
    const before = this.#modeOf(path, watcher);
    if (before === 'recursive') this.#recursiveCount -= 1;
    if (mode === 'recursive') this.#recursiveCount += 1;
    if (mode !== 'once') {
      entryOf(this.#modes, watcher, () => new Map()).set(path, mode);
      return;
    }
    const modes = this.#modes.get(watcher);
    modes?.delete(path);
    if (modes?.size === 0) this.#modes.delete(watcher);
  }

  #dropFromPath(path: string, watcher: Watcher): void {
    const watchers = this.#watchers.get(path);
    watchers?.delete(watcher);
    if (watchers?.size === 0) this.#watchers.delete(path);
  }
}

function entryOf<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  const known = map.get(key);
  if (known !== undefined) return known;
  const made = make();
  map.set(key, made);
  return made;
}
