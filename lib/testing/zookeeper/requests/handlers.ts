import type { JuteReader } from '../protocol/JuteReader';
import { OP } from '../protocol/opCodes';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { WriteRequest } from '../tree/Transaction';
import { handleGetAcl, readSetAcl } from './aclRequests';
import { createRequest, createWithStatRequest, readCreate, readCreateTtl } from './createRequest';
import { readDelete, readDeleteContainer } from './deleteRequest';
import { handleMultiRead } from './multiReadRequest';
import { handleMulti, readCheck } from './multiRequest';
import { handleExists, handleGetChildren, handleGetChildren2, handleGetData } from './readRequests';
import type { Handler } from './RequestContext';
import {
  handleCloseSession,
  handleGetAllChildrenNumber,
  handleGetEphemerals,
  handlePing,
  handleReconfig,
  handleSync,
  handleWhoAmI,
} from './sessionRequests';
import { readSetData } from './setDataRequest';
import {
  handleAddWatch,
  handleCheckWatches,
  handleRemoveWatches,
  handleSetWatches,
  handleSetWatches2,
} from './watchRequests';

const OLDER: readonly (readonly [op: number, handler: Handler])[] = [
  [OP.create, writing((request) => createRequest(readCreate(request)))],
  [OP.delete, writing(readDelete)],
  [OP.exists, handleExists],
  [OP.getData, handleGetData],
  [OP.setData, writing(readSetData)],
  [OP.getAcl, handleGetAcl],
  [OP.setAcl, writing(readSetAcl)],
  [OP.getChildren, handleGetChildren],
  [OP.sync, handleSync],
  [OP.ping, handlePing],
  [OP.getChildren2, handleGetChildren2],
  [OP.check, writing(readCheck)],
  [OP.multi, handleMulti],
  [OP.setWatches, handleSetWatches],
  [OP.closeSession, handleCloseSession],
];

const NEWER: readonly (readonly [op: number, handler: Handler])[] = [
  [OP.create2, writing((request) => createWithStatRequest(readCreate(request), 'plain'))],
  [OP.reconfig, handleReconfig],
  [OP.checkWatches, handleCheckWatches],
  [OP.removeWatches, handleRemoveWatches],
  [OP.createContainer, writing((request) => createWithStatRequest(readCreate(request), 'container'))],
  [OP.deleteContainer, writing(readDeleteContainer)],
  [OP.createTtl, writing(readCreateTtl)],
  [OP.multiRead, handleMultiRead],
  [OP.getEphemerals, handleGetEphemerals],
  [OP.getAllChildrenNumber, handleGetAllChildrenNumber],
  [OP.setWatches2, handleSetWatches2],
  [OP.addWatch, handleAddWatch],
  [OP.whoAmI, handleWhoAmI],
];

/** The request handlers of each ZooKeeper release, keyed by op code. An unsupported request closes the connection. */
export const HANDLERS: Readonly<Record<ZookeeperRelease, ReadonlyMap<number, Handler>>> = {
  '3.4': new Map(OLDER),
  '3.8': new Map([...OLDER, ...NEWER]),
};

/** The op codes of the requests that ZooKeeper processes as transactions, as opposed to reads. */
export const TRANSACTIONS: ReadonlySet<number> = new Set([
  OP.create,
  OP.delete,
  OP.setData,
  OP.setAcl,
  OP.check,
  OP.multi,
  OP.create2,
  OP.reconfig,
  OP.createContainer,
  OP.deleteContainer,
  OP.createTtl,
  OP.closeSession,
]);

/** Creates the handler for a request that writes a single znode. `read` parses the request. */
function writing(read: (request: JuteReader) => WriteRequest): Handler {
  return (request, context, response) => {
    const write = context.parseWrite(() => read(request));
    write.writeResult(context.write(write), response);
    // A `check` operation, which verifies a znode's version, is meant to be part of a multi. If it is sent on its own,
    // real servers fail to encode the response, and so send none.
    return write.type === 'check' ? 'none' : 'complete';
  };
}
