import { decodeReply, decodeRequest, sessionOf } from '../../../support/proxy/zookeeperFrames';
import type { MigrationState } from '../check/History';
import type { Protocol } from './Protocol';

const [CREATE, DELETE, SET_DATA, MULTI] = [1, 2, 5, 14];
/** The error codes to inject: SYSTEM_ERROR, CONNECTION_LOSS, OPERATION_TIMEOUT and SESSION_MOVED. */
const ERRORS = [-1, -4, -7, -118];
/** The byte position of the error code in a response, after the request's xid and a zxid. */
const ERROR_AT = 12;

export const zookeeperProtocol: Protocol = {
  server: 'zookeeper',
  hasHandshake: true,

  idOf: (request) => (request.readInt32BE(0) < 0 ? null : request.readInt32BE(0)),

  sessionIn: (request, response) => (request === null ? sessionOf(response).name : null),

  // In a read request, the path is followed by a byte that is 1 if the request sets a watch.
  watchesPhase: (request) => request.toString('latin1').endsWith('/migration\x01'),

  isWrite(request) {
    const operation = request.readInt32BE(4);
    // A multi request counts as a write if its first operation is a write. That is enough to tell a member's multi
    // requests apart: its registration starts with a write, whereas its heartbeat only checks a znode.
    return [CREATE, DELETE, SET_DATA].includes(operation === MULTI ? request.readInt32BE(8) : operation);
  },

  mayWait: () => false,

  refusalOf(request, draw) {
    const response = Buffer.alloc(ERROR_AT + 4);
    request.copy(response, 0, 0, 4);
    response.writeInt32BE(draw.one(ERRORS), ERROR_AT);
    return response;
  },

  factsOf(request, response, journey) {
    if (!this.isWrite(request)) return [];
    const { op, path, data } = decodeRequest(request);
    if (path?.includes('/ids/') === true) return [{ type: 'registration' }];
    const isDone = response !== null && decodeReply(response).error === 0;
    if (path?.endsWith('/migration') === true && op === 'setData' && isDone) {
      const { phase, goal, calledOff } = JSON.parse(data ?? '') as MigrationState;
      return [{ type: 'state written', phase, goal, calledOff }];
    }
    const [, folder, partition] = /\/(owners|offsets)\/(\w+\/\d+)$/.exec(path ?? '') ?? [];
    if (partition === undefined) return [];
    if (folder === 'owners') {
      const created = data === 'coordinator' ? 'locked' : 'created';
      return isDone ? [{ type: 'owner node', partition, change: op === 'delete' ? 'deleted' : created }] : [];
    }
    const failure = response === null ? 'unknown' : 'refused';
    return [
      {
        type: 'commit',
        store: 'zookeeper',
        partition,
        offset: Number(data ?? -1),
        // A setData request ends with the expected znode version, which is -1 for an unconditional write.
        ...(op === 'setData' && request.readInt32BE(request.length - 4) !== -1 && { isConditional: true }),
        ...journey,
        outcome: isDone ? 'stored' : failure,
      },
    ];
  },
};
