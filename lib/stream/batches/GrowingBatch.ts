import type { Message } from '../../common/types';
import { NO_HEADERS, type CurrentMessage, type MessageFields } from '../../kafka/records/MessageFields';
import type { Receiver } from '../../kafka/records/RecordReader';
import type { MessageDecoder } from '../decoders';
import { HEADER_OBJECT_BYTES, headerBytesOf } from '../memory/messageBytes';
import type { PartitionTopicInfo } from '../partition/PartitionTopicInfo';
import { PlainMessage, type Origin } from '../PlainMessage';

/**
 * Collects the messages that a loop takes from a partition at once, up to a number and a size. What `receiveBuffers` needs
 * is kept in plain fields, which are faster to read than `#private` ones and the partition's getters.
 */
export class GrowingBatch<K, V> implements Receiver, Origin {
  readonly messages: Message<K, V>[] = [];
  /** The size of the keys and values before decoding. */
  bytes = 0;
  readonly maxMessages: number;
  /** The limit for `bytes`. It shrinks by the memory that the messages' headers take. */
  maxBytes: number;
  readonly topic: string;
  readonly partition: number;
  readonly highWatermark: number;
  readonly takesBuffers: boolean;
  readonly #from: PartitionTopicInfo;
  readonly #decoder: MessageDecoder<K, V>;

  constructor(
    from: PartitionTopicInfo,
    decoder: MessageDecoder<K, V>,
    maxMessages: number,
    maxBytes: number,
  ) {
    this.maxMessages = maxMessages;
    this.maxBytes = maxBytes;
    this.topic = from.topic;
    this.partition = from.partition;
    this.highWatermark = from.highWatermark;
    this.takesBuffers = !decoder.hasDecoders;
    this.#from = from;
    this.#decoder = decoder;
  }

  hasRoom(): boolean {
    return this.messages.length < this.maxMessages && this.bytes < this.maxBytes;
  }

  add(message: Message<K, V>, sizeBytes: number): void {
    this.#push(message, sizeBytes, message.headers === NO_HEADERS ? 0 : headerBytesOf(message));
  }

  receiveBuffers(
    fields: MessageFields,
    key: Buffer | null,
    value: Buffer | null,
    sizeBytes: number,
    headerBytes: number,
  ): boolean {
    this.#push(new PlainMessage(this, fields, key as K | null, value as V | null), sizeBytes, headerBytes);
    return this.hasRoom();
  }

  receive(cursor: CurrentMessage, sizeBytes: number, headerBytes: number): boolean {
    this.#push(this.#decoder.read(this.#from, cursor), sizeBytes, headerBytes);
    return this.wantsMore(cursor);
  }

  /** A decoder may have ended the reading of the cursor, for example by calling seek. */
  wantsMore(cursor: CurrentMessage): boolean {
    return this.hasRoom() && this.#from.reader.isReading(cursor);
  }

  #push(message: Message<K, V>, sizeBytes: number, headerBytes: number): void {
    this.messages.push(message);
    this.bytes += sizeBytes;
    const { headers } = message;
    if (headers !== NO_HEADERS) this.maxBytes -= headerBytes + headers.length * HEADER_OBJECT_BYTES;
  }
}
