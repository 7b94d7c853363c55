/**
 * The content of a file in spec/fixtures/fetch: the messages that were produced to one topic, and the broker's
 * responses to fetches of that topic.
 */
export interface CapturedTopic {
  /** The release of the broker. */
  readonly kafka: string;
  readonly scenario: string;
  /** The codec of the producers. */
  readonly codec: string;
  readonly topic: string;
  /** All messages produced to partition 0, as recorded on the producer's side. */
  readonly messages: readonly CapturedMessage[];
  readonly captures: readonly Capture[];
}

export interface CapturedHeader {
  readonly key: string;
  readonly value: string | null;
}

export interface CapturedMessage {
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
  /**
   * The producer's timestamp, or the broker's if the topic uses LogAppendTime. Null if the message has no timestamp.
   */
  readonly timestamp: number | null;
  /** Who set the timestamp, if the message is stored in a format with timestamps. */
  readonly timestampType: 'create' | 'append' | null;
  /** Omitted if the message has no headers. */
  readonly headers?: readonly CapturedHeader[];
  /** The format in which the broker stores the message. */
  readonly format: 0 | 1 | 2;
  /**
   * Why the message is hidden from some or all consumers. Omitted if it is not hidden. `open` means that, at the time
   * of the fetch, the message was part of an open transaction or came after the start of one.
   */
  readonly fate?: 'aborted' | 'open' | 'compacted';
}

export type FetchVersion = 0 | 1 | 2 | 3 | 4 | 10;

export interface FetchArguments {
  /** The isolation level of the fetch. Omitted for read_uncommitted. */
  readonly isolation?: 'read_committed';
  readonly offset: number;
  readonly maxBytes: number;
}

export interface Capture extends FetchArguments {
  /** All Fetch versions that returned this response, byte for byte. */
  readonly fetchVersions: readonly FetchVersion[];
  readonly errorCode: number;
  readonly highWatermark: number;
  /** The offset after the last complete entry (a message or batch) in the response. Null if no entry is complete. */
  readonly endsAt: number | null;
  /** Whether the response is truncated, so that it ends with an incomplete message or batch. */
  readonly isCut: boolean;
  /** The body of the response in base64: all bytes after the correlation id. */
  readonly body: string;
}
