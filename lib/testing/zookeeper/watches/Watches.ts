import type { DataTree, TreeEvent } from '../tree/DataTree';
import { parentOf } from '../tree/paths';
import { type Watcher, WatchTable } from './WatchTable';

/** The watches that a client had before it reconnected. */
export interface KeptWatches {
  /** The highest zxid that the client has seen. */
  readonly sinceZxid: bigint;
  readonly data: readonly string[];
  readonly exist: readonly string[];
  readonly children: readonly string[];
  readonly persistent: readonly string[];
  readonly recursive: readonly string[];
}

/** The data watches and child watches of all clients of one server. */
export class Watches {
  readonly data = new WatchTable();
  readonly children = new WatchTable();

  /**
   * Sends the watch events for a znode change in the same order as real servers: first to the watchers of the znode,
   * then to the watchers of its parent.
   */
  trigger({ type, path, acl, parentAcl }: TreeEvent): void {
    const informed = this.data.trigger(type, path, acl);
    if (type === 'changed') return;
    // A client with both a data watch and a child watch on a deleted znode receives only one event.
    if (type === 'deleted') this.children.trigger(type, path, acl, informed);
    this.children.trigger('children', parentOf(path) || '/', parentAcl);
  }

  removeAll(watcher: Watcher): void {
    this.data.removeAll(watcher);
    this.children.removeAll(watcher);
  }

  addBoth(path: string, watcher: Watcher, mode: 'persistent' | 'recursive'): void {
    this.data.add(path, watcher, mode);
    this.children.add(path, watcher, mode);
  }

  /**
   * Restores the watches of a client that has reconnected. If a watched znode changed while the client was
   * disconnected, its watch is not restored, and the client gets the watch event immediately.
   */
  restore(kept: KeptWatches, tree: DataTree, watcher: Watcher): void {
    for (const path of kept.data) {
      const node = tree.find(path);
      if (node === undefined) watcher.notify('deleted', path, null);
      else if (node.mzxid > kept.sinceZxid) watcher.notify('changed', path, null);
      else this.data.add(path, watcher, 'once');
    }
    for (const path of kept.exist) {
      if (tree.find(path) !== undefined) watcher.notify('created', path, null);
      else this.data.add(path, watcher, 'once');
    }
    for (const path of kept.children) {
      const node = tree.find(path);
      if (node === undefined) watcher.notify('deleted', path, null);
      else if (node.pzxid > kept.sinceZxid) watcher.notify('children', path, null);
      else this.children.add(path, watcher, 'once');
    }
    for (const path of kept.persistent) this.addBoth(path, watcher, 'persistent');
    for (const path of kept.recursive) this.addBoth(path, watcher, 'recursive');
  }
}
