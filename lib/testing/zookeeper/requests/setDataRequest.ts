import { PERMISSION } from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import type { Txn } from '../tree/DataTree';
import { requireChangeable } from '../tree/paths';
import { nextVersion, type Transaction, type WriteRequest } from '../tree/Transaction';
import { writeStat } from '../tree/TreeNode';

const SET = 5;

export function readSetData(request: JuteReader): WriteRequest {
  return setDataRequest(request.textOrNull(), request.bytesOrNull(), request.int32());
}

/** @param version - the version that the znode must have, or -1 to accept any version */
export function setDataRequest(path: string | null, data: Buffer | null, version: number): WriteRequest {
  return {
    type: 'set',
    path: path ?? '',
    data,
    resultType: SET,
    prepare: (transaction) => prepareSetData(path, data, version, transaction),
    writeResult: ({ stat }, response) => {
      if (stat !== null) writeStat(stat, response);
    },
  };
}

function prepareSetData(
  requestedPath: string | null,
  data: Buffer | null,
  version: number,
  transaction: Transaction,
): Txn {
  const path = requireChangeable(requestedPath, transaction.release);
  const node = transaction.node(path);
  transaction.requireAccess(node, PERMISSION.write, path);
  const next = nextVersion(node.version, version, path);
  transaction.prepare(path, node, { version: next });
  return { kind: 'set', path, data, version: next };
}
