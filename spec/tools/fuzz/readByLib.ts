import { ConnectorError } from '../../../lib/common/errors';
import { fetchRequest, type FetchResponse, type FetchedPartition } from '../../../lib/kafka/protocol/fetch';
import { decodeResponse } from '../../../lib/kafka/protocol/wire';
import { MessageCursor, type MessageCursorOptions } from '../../../lib/kafka/records/MessageCursor';
import type { SpecFetchVersion } from '../../support/records/fetchResponse';
import { must } from './FuzzFailure';

/** A message as the cursor returned it. */
export type LibMessage = Pick<
  MessageCursor,
  'offset' | 'key' | 'value' | 'timestamp' | 'timestampType' | 'headers'
>;

export interface LibResult {
  readonly messages: readonly LibMessage[];
  /** The error that ended the reading, or null at the regular end. */
  readonly error: ConnectorError | null;
}

/** The response as the connector decodes it, or its ConnectorError; other errors are thrown. */
export function readResponseByLib(version: SpecFetchVersion, body: Buffer): FetchResponse | ConnectorError {
  const request = fetchRequest({
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 0,
    isolationLevel: 'read_uncommitted',
    partitions: [],
  });
  try {
    return decodeResponse(request, body, { version, broker: 'broker:9092', isCut: false });
  } catch (error) {
    if (ConnectorError.is(error)) return error;
    throw error;
  }
}

export interface HowToRead {
  readonly fromOffset: number;
  /**
   * The number of messages after which the cursor copies the rest out of the response; negative for never.
   */
  readonly unpinAt: number;
  /** Reading stops above this number of messages, which is wrong anyway. */
  readonly maxMessages: number;
}

/**
 * Reads a set to its end or to its first ConnectorError, which must be thrown again on later calls. Other
 * errors are thrown.
 */
export function readSetByLib(
  { records, topic, partition }: FetchedPartition,
  { fromOffset, unpinAt, maxMessages }: HowToRead,
  options: MessageCursorOptions,
): LibResult {
  const cursor = new MessageCursor(records, fromOffset, topic, partition, options);
  const messages: LibMessage[] = [];
  try {
    if (unpinAt === 0) cursor.unpin();
    while (cursor.advance()) {
      const { offset, key, value, timestamp, timestampType, headers } = cursor;
      messages.push({ offset, key, value, timestamp, timestampType, headers });
      if (messages.length > maxMessages) break; // it may never end
      if (messages.length === unpinAt) cursor.unpin();
    }
  } catch (error) {
    if (!ConnectorError.is(error)) throw error;
    mustStay(cursor, error);
    return { messages, error };
  }
  return { messages, error: null };
}

function mustStay(cursor: MessageCursor, error: ConnectorError): void {
  for (let times = 2; times > 0; times -= 1) {
    let again: unknown = 'nothing';
    try {
      cursor.advance();
    } catch (thrown) {
      again = thrown;
    }
    must(again === error, () => `after "${error.message}" advance() returned or threw ${String(again)}`);
  }
}
