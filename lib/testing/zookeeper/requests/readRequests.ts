import { requireAccess } from '../acl/access';
import { PERMISSION } from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import type { JuteWriter } from '../protocol/JuteWriter';
import { ZookeeperError } from '../protocol/ZookeeperError';
import { type TreeNode, writeStat } from '../tree/TreeNode';
import type { Handler, RequestContext } from './RequestContext';

/** Handles exists. Unlike other reads, it sets the requested watch even if the znode does not exist. */
export const handleExists: Handler = (request, context, response) => {
  const path = request.text();
  const isWatched = request.boolean();
  context.mayFail('exists', path);
  if (path.includes('\0')) throw new ZookeeperError('BAD_ARGUMENTS', path);
  const { database, watches, connection } = context;
  const node = database.tree.find(path);
  if (node !== undefined && database.release === '3.8') {
    requireAccess(node.acl, PERMISSION.read, context.author.ids, path);
  }
  if (isWatched) watches.data.add(path, connection, 'once');
  writeStat(database.tree.node(path).stat(), response);
  return 'complete';
};

export const handleGetData: Handler = (request, context, response) => {
  const path = request.text();
  const isWatched = request.boolean();
  context.mayFail('get', path);
  writeData(path, context, response);
  if (isWatched) context.watches.data.add(path, context.connection, 'once');
  return 'complete';
};

/** Handles getChildren, which returns only the names of a znode's children. */
export const handleGetChildren: Handler = (request, context, response) => {
  respondWithChildren(request, context, response);
  return 'complete';
};

/** Handles getChildren2, which returns the names of a znode's children and the znode's own stat. */
export const handleGetChildren2: Handler = (request, context, response) => {
  writeStat(respondWithChildren(request, context, response).stat(), response);
  return 'complete';
};

export function writeData(path: string, { database, author }: RequestContext, response: JuteWriter): void {
  const node = database.tree.node(path);
  requireAccess(node.acl, PERMISSION.read, author.ids, path);
  writeStat(node.stat(), response.bytes(node.data));
}

export function writeChildren(
  path: string,
  { database, author }: RequestContext,
  response: JuteWriter,
): TreeNode {
  const node = database.tree.node(path);
  requireAccess(node.acl, PERMISSION.read, author.ids, path);
  response.list(node.children, (name) => response.text(name));
  return node;
}

function respondWithChildren(request: JuteReader, context: RequestContext, response: JuteWriter): TreeNode {
  const path = request.text();
  const isWatched = request.boolean();
  context.mayFail('children', path);
  const node = writeChildren(path, context, response);
  if (isWatched) context.watches.children.add(path, context.connection, 'once');
  return node;
}
