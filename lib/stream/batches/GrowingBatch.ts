import type { Message } from '../../common/types';
import type { CurrentMessage } from '../../kafka/records/MessageFields';
import type { Receiver } from '../../kafka/records/RecordReader';
import type { MessageDecoder } from '../decoders';
import type { PartitionTopicInfo } from '../partition/PartitionTopicInfo';

/** Collects the messages that a loop takes from a partition at once, up to a number and a size. */
export class GrowingBatch<K, V> implements Receiver {
  readonly messages: Message<K, V>[] = [];
  readonly #decoder: MessageDecoder<K, V>;
  readonly #partition: PartitionTopicInfo;
  readonly #maxMessages: number;
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(partition: PartitionTopicInfo, decoder: MessageDecoder<K, V>, maxMessages: number, maxBytes: number) {
    this.#partition = partition;
    this.#decoder = decoder;
    this.#maxMessages = maxMessages;
    this.#maxBytes = maxBytes;
  }

  /** The size of the keys and values before decoding. */
  get bytes(): number {
    return this.#bytes;
  }

  hasRoom(): boolean {
    return this.messages.length < this.#maxMessages && this.#bytes < this.#maxBytes;
  }

  add(message: Message<K, V>, bytes: number): void {
    this.messages.push(message);
    this.#bytes += bytes;
  }

  receive(cursor: CurrentMessage): boolean {
    const partition = this.#partition;
    const { sizeBytes } = cursor;
    this.add(this.#decoder.read(partition, cursor), sizeBytes);
    return this.hasRoom() && partition.reader.isReading(cursor);
  }
}
