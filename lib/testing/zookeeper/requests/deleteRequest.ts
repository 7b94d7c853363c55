import { PERMISSION } from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { Txn } from '../tree/DataTree';
import { requireParent } from '../tree/paths';
import { nextVersion, type Transaction, type WriteRequest } from '../tree/Transaction';

const DELETED = 2;

/** Nodes that the servers need themselves. */
const SPECIAL: Readonly<Record<ZookeeperRelease, readonly string[]>> = {
  '3.4': ['/', '/zookeeper', '/zookeeper/quota'],
  '3.8': ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'],
};

export function readDelete(request: JuteReader): WriteRequest {
  return deleteRequest(request.text(), request.int32());
}

/** @param version - -1 for any */
export function deleteRequest(path: string, version: number): WriteRequest {
  return {
    type: 'delete',
    path,
    data: null,
    resultType: DELETED,
    prepare: (transaction) => prepareDelete(path, version, transaction),
    writeResult: () => undefined,
  };
}

/**
 * Servers use this request themselves to delete empty containers. If a client sends it, they read the path from the
 * wrong part of the frame, which is always zero, so it is never valid.
 */
export function readDeleteContainer(): WriteRequest {
  return {
    type: 'delete',
    path: '',
    data: null,
    resultType: DELETED,
    prepare: () => {
      throw new ZookeeperError('BAD_ARGUMENTS', 'the deletion of a container');
    },
    writeResult: () => undefined,
  };
}

function prepareDelete(path: string, version: number, transaction: Transaction): Txn {
  const { release } = transaction;
  const parentPath = requireParent(path);
  if (SPECIAL[release].includes(path)) throw new ZookeeperError('BAD_ARGUMENTS', path);
  const parent = transaction.node(parentPath);
  // Without permission to delete, a client of 3.8 does not learn whether the node exists.
  if (release === '3.4') transaction.node(path);
  transaction.requireAccess(parent, PERMISSION.delete, path);
  const node = transaction.node(path);
  nextVersion(node.version, version, path);
  if (node.childCount > 0) throw new ZookeeperError('NOT_EMPTY', path);
  transaction.prepare(parentPath, parent, { childCount: parent.childCount - 1 });
  transaction.prepareDeletion(path);
  return { kind: 'delete', path };
}
