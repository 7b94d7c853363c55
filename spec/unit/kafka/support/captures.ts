import { fetchRequest, type FetchResponse } from '../../../../lib/kafka/protocol/fetch';
import { decodeResponse } from '../../../../lib/kafka/protocol/wire';
import { MessageCursor, type MessageCursorOptions } from '../../../../lib/kafka/records/MessageCursor';
import { capturedTopics } from '../../../support/records/capturedResponses';
import type {
  Capture,
  CapturedHeader,
  CapturedMessage,
  CapturedTopic,
  FetchVersion,
} from '../../../tools/capture/captured';

/** A broker's response, with the version of the request. */
export interface CapturedResponse extends Capture {
  readonly topic: CapturedTopic;
  readonly version: FetchVersion;
  /** For the names of specs. */
  readonly label: string;
}

export interface DecodedMessage extends Omit<CapturedMessage, 'format' | 'fate'> {
  readonly headers: readonly CapturedHeader[];
}

export const TOPICS: readonly CapturedTopic[] = capturedTopics();

export function responsesOf(topic: CapturedTopic): CapturedResponse[] {
  return topic.captures.flatMap((capture) =>
    capture.fetchVersions.map((version) => {
      const { isolation = 'read_uncommitted', offset, maxBytes } = capture;
      const label = `Fetch v${version} from ${offset}, at most ${maxBytes} bytes, ${isolation}`;
      return { ...capture, topic, version, label };
    }),
  );
}

export const RESPONSES: readonly CapturedResponse[] = TOPICS.flatMap(responsesOf);

/** Reads the complete body. */
export function readResponse(version: FetchVersion, body: Buffer): FetchResponse {
  return decodeResponse(fetchRequest(EMPTY_FETCH), body, { version, broker: 'host:9092', isCut: false });
}

/** The content of the request does not matter for decoding. */
const EMPTY_FETCH = {
  maxWaitMs: 0,
  minBytes: 0,
  maxBytes: 0,
  isolationLevel: 'read_uncommitted',
  partitions: [],
} as const;

/** The records of the response's only partition. */
export function recordsOf({ version, body }: CapturedResponse): Buffer {
  return readResponse(version, Buffer.from(body, 'base64')).partitions[0]?.records ?? Buffer.alloc(0);
}

/** The newest format that a response of that version may have; brokers convert newer ones. */
function newestFormat(version: FetchVersion): 0 | 1 | 2 {
  if (version >= 4) return 2;
  return version >= 2 ? 1 : 0;
}

/**
 * The messages produced from the requested offset on, up to the end of the response, with the fields that
 * this version has.
 */
export function expectedMessages(response: CapturedResponse): DecodedMessage[] {
  const { topic, version, offset, endsAt, isolation } = response;
  return topic.messages
    .filter((message) => message.offset >= offset && message.offset < (endsAt ?? 0))
    .filter(({ fate }) => isDelivered(fate, isolation === 'read_committed'))
    .map(({ offset: at, key, value, timestamp, timestampType, headers = [], format: stored }) => {
      const format = Math.min(stored, newestFormat(version));
      return {
        offset: at,
        key,
        value,
        timestamp: format >= 1 ? timestamp : null,
        timestampType: format >= 1 ? timestampType : null,
        headers: format >= 2 ? headers : [],
      };
    });
}

function isDelivered(fate: CapturedMessage['fate'], onlyCommitted: boolean): boolean {
  return fate === undefined || (fate !== 'compacted' && !onlyCommitted);
}

/** Decodes to the end, and throws what the cursor throws. */
export function decodeAll(
  records: Buffer,
  fromOffset: number,
  options: MessageCursorOptions = {},
): DecodedMessage[] {
  const cursor = new MessageCursor(records, fromOffset, 'orders', 3, options);
  const messages: DecodedMessage[] = [];
  while (cursor.advance()) messages.push(messageAt(cursor));
  return messages;
}

/** The cursor's current message, as text. */
export function messageAt(cursor: MessageCursor): DecodedMessage {
  const text = (bytes: Buffer | null): string | null => bytes?.toString('utf8') ?? null;
  return {
    offset: cursor.offset,
    key: text(cursor.key),
    value: text(cursor.value),
    timestamp: cursor.timestamp,
    timestampType: cursor.timestampType,
    headers: cursor.headers.map(({ key, value }) => ({ key, value: text(value) })),
  };
}
