import { PERMISSION } from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import { ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { Txn } from '../tree/DataTree';
import { requireParent } from '../tree/paths';
import { nextVersion, type Transaction, type WriteRequest } from '../tree/Transaction';

const DELETED = 2;

/** ZooKeeper's built-in znodes, which clients may not delete. */
const SPECIAL: Readonly<Record<ZookeeperRelease, readonly string[]>> = {
  '3.4': ['/', '/zookeeper', '/zookeeper/quota'],
  '3.8': ['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'],
};

export function readDelete(request: JuteReader): WriteRequest {
  return deleteRequest(request.text(), request.int32());
}

/** @param version - the version that the znode must have, or -1 to accept any version */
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
 * Returns the operation for a deleteContainer request, which always fails with BAD_ARGUMENTS. ZooKeeper servers use
 * this request internally to delete empty container znodes. If a client sends it, a real server looks for the path in
 * the wrong part of the request, finds only zero bytes, and rejects that path as invalid.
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
  // ZooKeeper 3.4 checks that the znode exists before it checks permissions. 3.8 checks permissions first, so that an
  // unauthorized client does not learn whether the znode exists.
  if (release === '3.4') transaction.node(path);
  transaction.requireAccess(parent, PERMISSION.delete, path);
  const node = transaction.node(path);
  nextVersion(node.version, version, path);
  if (node.childCount > 0) throw new ZookeeperError('NOT_EMPTY', path);
  transaction.prepare(parentPath, parent, { childCount: parent.childCount - 1 });
  transaction.prepareDeletion(path);
  return { kind: 'delete', path };
}
