import { fixAccessList, isAllowed, requireAccess } from '../acl/access';
import {
  type AccessEntry,
  type RequestedEntry,
  PERMISSION,
  readAccessList,
  writeAccessList,
} from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import type { Txn } from '../tree/DataTree';
import { requireChangeable } from '../tree/paths';
import { nextVersion, type Transaction, type WriteRequest } from '../tree/Transaction';
import { writeStat } from '../tree/TreeNode';
import type { Handler } from './RequestContext';

/** Handles getACL. ZooKeeper 3.4 returns a znode's ACL to any client, whereas 3.8 requires read or admin permission. */
export const handleGetAcl: Handler = (request, context, response) => {
  const path = request.text();
  context.mayFail('getAcl', path);
  const { database, author } = context;
  const node = database.tree.node(path);
  let { acl } = node;
  if (database.release === '3.8') {
    requireAccess(acl, PERMISSION.read | PERMISSION.admin, author.ids, path);
    if (!isAllowed(acl, PERMISSION.admin, author.ids)) acl = acl.map(withoutSecret);
  }
  writeAccessList(acl, response);
  writeStat(node.stat(), response);
  return 'complete';
};

/** Masks the password hash of a digest ACL entry, for clients that do not have admin permission. */
function withoutSecret(entry: AccessEntry): AccessEntry {
  return entry.scheme === 'digest' ? { ...entry, id: entry.id.replace(/:.*/, ':x') } : entry;
}

const SET_ACL = 7;

export function readSetAcl(request: JuteReader): WriteRequest {
  const path = request.textOrNull();
  const requested = readAccessList(request);
  const version = request.int32();
  return {
    type: 'setAcl',
    path: path ?? '',
    data: null,
    resultType: SET_ACL,
    prepare: (transaction) => prepareSetAcl(path, requested, version, transaction),
    writeResult: ({ stat }, response) => {
      if (stat !== null) writeStat(stat, response);
    },
  };
}

function prepareSetAcl(
  requestedPath: string | null,
  requested: readonly RequestedEntry[] | null,
  version: number,
  transaction: Transaction,
): Txn {
  const { release, author } = transaction;
  const path = requireChangeable(requestedPath, release);
  const acl = fixAccessList(requested, author.ids, release, path);
  const node = transaction.node(path);
  transaction.requireAccess(node, PERMISSION.admin, path);
  const next = nextVersion(node.aversion, version, path);
  transaction.prepare(path, node, { acl, aversion: next });
  return { kind: 'setAcl', path, acl, version: next };
}
