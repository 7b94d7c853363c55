import type { JuteReader } from '../protocol/JuteReader';
import { JuteWriter } from '../protocol/JuteWriter';
import { OP } from '../protocol/opCodes';
import { ZookeeperError } from '../protocol/ZookeeperError';
import { readParts, readWritePart, writePartError, writePartHeader, writePartsEnd } from './multiRequest';
import { writeChildren, writeData } from './readRequests';
import type { Handler, RequestContext } from './RequestContext';

interface ReadPart {
  readonly type: number;
  /** The path to read, or null if the request has a null path or this operation is not a read. */
  readonly path: string | null;
}

/**
 * Handles multiRead (op code 22): several reads in one request, each with its own result or error. No watches are set.
 */
export const handleMultiRead: Handler = (request, context, response) => {
  const parts = readParts(request, (type) => readPart(type, request));
  const reads = parts.filter(({ type }) => isRead(type));
  if (reads.length > 0 && reads.length < parts.length) {
    throw new ZookeeperError('MARSHALLING_ERROR', 'reads and writes in one multi');
  }
  context.mayFail('multiRead', ...parts.flatMap(({ path }) => path ?? []));
  for (const { type, path } of parts) {
    // If an operation has no path, a real server stops processing the request at that operation. It sends an error
    // response that contains the results of the earlier operations.
    if (path === null) {
      writePartsEnd(response);
      return 'cutOff';
    }
    const result = new JuteWriter();
    try {
      writeResult(type, path, context, result);
      writePartHeader(type, response);
      response.raw(result.written);
    } catch (error) {
      if (!(error instanceof ZookeeperError)) throw error;
      writePartError(error.number, response);
    }
  }
  writePartsEnd(response);
  return 'complete';
};

function readPart(type: number, request: JuteReader): ReadPart {
  if (!isRead(type)) {
    readWritePart(type, request, '3.8');
    return { type, path: null };
  }
  const path = request.textOrNull();
  request.boolean();
  return { type, path };
}

function isRead(type: number): boolean {
  return type === OP.getChildren || type === OP.getData;
}

function writeResult(type: number, path: string, context: RequestContext, response: JuteWriter): void {
  if (type === OP.getData) writeData(path, context, response);
  else writeChildren(path, context, response);
}
