import { PERMISSION } from '../acl/AccessEntry';
import type { JuteReader } from '../protocol/JuteReader';
import type { JuteWriter } from '../protocol/JuteWriter';
import { OP } from '../protocol/opCodes';
import { ERROR_NUMBERS, ZookeeperError } from '../protocol/ZookeeperError';
import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import { requireChangeable } from '../tree/paths';
import { nextVersion, type WriteRequest } from '../tree/Transaction';
import { createRequest, createWithStatRequest, FLAGS, readCreate } from './createRequest';
import { readDelete } from './deleteRequest';
import type { Handler } from './RequestContext';
import { readSetData } from './setDataRequest';

/** The type value in a multi response that marks an error result or the end of the list. */
const ERROR_TYPE = -1;

/** Handles multi (op code 14), which applies several writes atomically. */
export const handleMulti: Handler = (request, context, response) => {
  const { release } = context.database;
  const parts = context.parseWrite(() => readParts(request, (type) => readWritePart(type, request, release)));
  const outcome = context.writeAll(parts);
  for (const [index, part] of parts.entries()) {
    if ('failedAt' in outcome) {
      writePartError(errorAt(index, outcome.failedAt, ERROR_NUMBERS[outcome.code]), response);
      continue;
    }
    writePartHeader(part.resultType, response);
    const result = outcome.results[index];
    if (result !== undefined) part.writeResult(result, response);
  }
  writePartsEnd(response);
  return 'complete';
};

/**
 * Parses the operations of a multi request. Each is preceded by a header, and a header with the `done` flag ends the
 * list.
 */
export function readParts<T>(request: JuteReader, read: (type: number) => T): T[] {
  const parts: T[] = [];
  for (;;) {
    const type = request.int32();
    const isDone = request.boolean();
    request.int32();
    if (isDone) return parts;
    parts.push(read(type));
  }
}

export function writePartHeader(type: number, response: JuteWriter): void {
  response.int32(type).boolean(false).int32(0);
}

/** Writes the result of a failed multi operation. The protocol has the error code in both the header and the body. */
export function writePartError(error: number, response: JuteWriter): void {
  response.int32(ERROR_TYPE).boolean(false).int32(error).int32(error);
}

export function writePartsEnd(response: JuteWriter): void {
  response.int32(ERROR_TYPE).boolean(true).int32(ERROR_TYPE);
}

/**
 * Returns the error code for the operation at `index` of a failed multi. Operations before the failed operation report
 * 0, although they were not applied. Later operations were never checked, and report RUNTIME_INCONSISTENCY.
 */
function errorAt(index: number, failedAt: number, error: number): number {
  if (index < failedAt) return 0;
  return index === failedAt ? error : ERROR_NUMBERS.RUNTIME_INCONSISTENCY;
}

/** Parses one write operation of a multi request. */
export function readWritePart(type: number, request: JuteReader, release: ZookeeperRelease): WriteRequest {
  switch (type) {
    case OP.create:
      return release === '3.4' ? createRequest(readCreate(request)) : readNewerCreate(type, request);
    case OP.delete:
      return readDelete(request);
    case OP.setData:
      return readSetData(request);
    case OP.check:
      return readCheck(request);
    case OP.create2:
    case OP.createContainer:
    case OP.createTtl:
      if (release === '3.8') return readNewerCreate(type, request);
  }
  throw new ZookeeperError('MARSHALLING_ERROR', `type ${type} in a multi`);
}

/**
 * Parses a create operation in a multi as ZooKeeper 3.8 does. The znode is a container if either the flags or the op
 * code say so. The response includes the znode's stat for a container and for the op code create2.
 */
function readNewerCreate(type: number, request: JuteReader): WriteRequest {
  const args = readCreate(request);
  if (type === OP.createTtl) request.int64();
  else if (args.flags < 0 || args.flags >= FLAGS.ttl) {
    // Real servers fail to parse a multi if a create has unknown flags, or has a TTL flag but no TTL field.
    throw new ZookeeperError('MARSHALLING_ERROR', `flags ${args.flags} in a multi`);
  }
  if (type === OP.createContainer || args.flags === FLAGS.container) {
    return createWithStatRequest(args, 'container');
  }
  return type === OP.create2 ? createWithStatRequest(args, 'plain') : createRequest(args);
}

const CHECKED = 13;

/**
 * Parses a check operation, which verifies a znode's version. It changes nothing, but still counts as a transaction.
 */
export function readCheck(request: JuteReader): WriteRequest {
  const requestedPath = request.textOrNull();
  const version = request.int32();
  return {
    type: 'check',
    path: requestedPath ?? '',
    data: null,
    resultType: CHECKED,
    prepare: (transaction) => {
      const path = requireChangeable(requestedPath, transaction.release);
      const node = transaction.node(path);
      transaction.requireAccess(node, PERMISSION.read, path);
      nextVersion(node.version, version, path);
      return { kind: 'check', path };
    },
    writeResult: () => undefined,
  };
}
