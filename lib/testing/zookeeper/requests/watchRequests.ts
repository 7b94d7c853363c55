import type { JuteReader } from '../protocol/JuteReader';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { WatchTable } from '../watches/WatchTable';
import type { Handler, RequestContext } from './RequestContext';

/** The modes of an addWatch request. A mode's index in this array is its value in the protocol. */
const MODES = ['persistent', 'recursive'] as const;

/** Handles setWatches (op code 101), which restores the watches of a client that has reconnected. */
export const handleSetWatches: Handler = (request, context) => {
  restore(request, context, false);
  return 'complete';
};

/** Handles setWatches2 (op code 105), which restores a reconnected client's watches, including persistent watches. */
export const handleSetWatches2: Handler = (request, context) => {
  restore(request, context, true);
  return 'complete';
};

/**
 * Handles addWatch, which adds a persistent watch on a znode's data and children, or recursively on its whole subtree.
 */
export const handleAddWatch: Handler = (request, context, response) => {
  const path = request.text();
  const mode = MODES[request.int32()];
  context.mayFail('addWatch', path);
  if (mode === undefined) throw new ZookeeperError('MARSHALLING_ERROR', 'unknown mode of a watch');
  context.watches.addBoth(path, context.connection, mode);
  response.int32(0);
  return 'complete';
};

export const handleCheckWatches: Handler = (request, context) => {
  const { path, tables } = readWatch(request, context);
  if (path === null) throw new ZookeeperError('MARSHALLING_ERROR', 'no path');
  context.mayFail('checkWatches', path);
  // Reject a path without a slash, as real servers do. They search the path's ancestors for recursive watches, and that
  // search fails on such a path.
  if (path !== '' && !path.includes('/')) throw new ZookeeperError('MARSHALLING_ERROR', path);
  if (!tables.some((table) => table.contains(path, context.connection))) {
    throw new ZookeeperError('NO_WATCHER', path);
  }
  return 'complete';
};

export const handleRemoveWatches: Handler = (request, context) => {
  const { path, tables } = readWatch(request, context);
  if (path === null) throw new ZookeeperError('NO_WATCHER', 'no path');
  context.mayFail('removeWatches', path);
  const removed = tables.map((table) => table.remove(path, context.connection));
  if (!removed.includes(true)) throw new ZookeeperError('NO_WATCHER', path);
  return 'complete';
};

function restore(request: JuteReader, context: RequestContext, hasLasting: boolean): void {
  const paths = (): string[] => request.list(() => request.text());
  const kept = {
    sinceZxid: request.int64(),
    data: paths(),
    exist: paths(),
    children: paths(),
    persistent: hasLasting ? paths() : [],
    recursive: hasLasting ? paths() : [],
  };
  context.mayFail('setWatches', ...kept.data, ...kept.exist, ...kept.children);
  context.watches.restore(kept, context.database.tree, context.connection);
}

function readWatch(
  request: JuteReader,
  { watches }: RequestContext,
): { readonly path: string | null; readonly tables: readonly WatchTable[] } {
  const path = request.textOrNull();
  const type = request.int32();
  switch (type) {
    case 1:
      return { path, tables: [watches.children] };
    case 2:
      return { path, tables: [watches.data] };
    case 3:
      return { path, tables: [watches.children, watches.data] };
    default:
      throw new ZookeeperError('MARSHALLING_ERROR', `unknown type of watches ${type}`);
  }
}
