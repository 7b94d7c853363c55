import { ConnectorError } from '../../../lib/common/errors';
import { fetchRequest, type FetchResponse, type FetchedPartition } from '../../../lib/kafka/protocol/fetch';
import { decodeResponse } from '../../../lib/kafka/protocol/wire';
import { MessageCursor, type MessageCursorOptions } from '../../../lib/kafka/records/MessageCursor';
import type { SpecFetchVersion } from '../../support/records/fetchResponse';
import { must } from './FuzzFailure';

/** A message as read by `MessageCursor`, the client's decoder for message sets. */
export type LibMessage = Pick<
  MessageCursor,
  'offset' | 'key' | 'value' | 'timestamp' | 'timestampType' | 'headers'
>;

export interface LibResult {
  readonly messages: readonly LibMessage[];
  /** The error that stopped the cursor, or null if the cursor reached the end of the message set. */
  readonly error: ConnectorError | null;
}

/** Decodes a response as the connector does. Returns the response or a ConnectorError, and throws any other error. */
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
   * How many messages to read before calling `MessageCursor.unpin`, which copies the unread bytes out of the response's
   * buffer. A negative value means that `unpin` is never called.
   */
  readonly unpinAt: number;
  /**
   * The expected number of messages. Reading stops if the cursor returns more, because the fuzz case has then failed.
   */
  readonly maxMessages: number;
}

/**
 * Reads a message set with the client's `MessageCursor`, up to its end or the first ConnectorError. After such an
 * error, checks that further reads throw the same error, and returns it. Throws any other error.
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
      if (messages.length > maxMessages) break; // a faulty cursor may never end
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
