import type { Protocol } from './Protocol';

const [CREATE, DELETE, SET_DATA] = [1, 2, 5];
/** SYSTEM_ERROR, CONNECTION_LOSS, OPERATION_TIMEOUT and SESSION_MOVED. */
const ERRORS = [-1, -4, -7, -118];
/** A request starts with its id, its operation and the length of its path; a response with the id and a zxid. */
const PATH_AT = 12;
const ERROR_AT = 12;

export const zookeeperProtocol: Protocol = {
  hasHandshake: true,

  idOf: (request) => (request.readInt32BE(0) < 0 ? null : request.readInt32BE(0)),

  isWrite: (request) => [CREATE, DELETE, SET_DATA].includes(request.readInt32BE(4)),

  refusalOf(request, draw) {
    const response = Buffer.alloc(ERROR_AT + 4);
    request.copy(response, 0, 0, 4);
    response.writeInt32BE(draw.one(ERRORS), ERROR_AT);
    return response;
  },

  factsOf(request, response, journey) {
    const operation = request.readInt32BE(4);
    if (!this.isWrite(request)) return [];
    const pathEnd = PATH_AT + request.readInt32BE(PATH_AT - 4);
    const [, folder, partition] =
      /\/(owners|offsets)\/(\w+\/\d+)$/.exec(request.toString('utf8', PATH_AT, pathEnd)) ?? [];
    if (partition === undefined) return [];
    const isDone = response?.readInt32BE(ERROR_AT) === 0;
    if (folder === 'owners') {
      return isDone
        ? [{ type: 'owner node', partition, change: operation === DELETE ? 'deleted' : 'created' }]
        : [];
    }
    const offset = Number(request.toString('utf8', pathEnd + 4, pathEnd + 4 + request.readInt32BE(pathEnd)));
    const failure = response === null ? 'unknown' : 'refused';
    return [
      {
        type: 'commit',
        store: 'zookeeper',
        partition,
        offset,
        ...journey,
        outcome: isDone ? 'stored' : failure,
      },
    ];
  },
};
