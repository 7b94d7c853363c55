import { markAsUntransferable } from 'node:worker_threads';

import type { Message } from '../../common/types';
import { MISSING, NO_HEADERS, type MessageHeader } from '../../kafka/records/MessageFields';
import { PlainMessage } from '../PlainMessage';

const TIMESTAMP_TYPES = [null, 'create', 'append'] as const;
/**
 * Each message is packed as seven numbers: offset, high watermark, timestamp, timestamp type, key size, value size and
 * number of headers.
 */
const NUMBERS_PER_MESSAGE = 7;

/**
 * Messages of one partition, packed into two typed arrays that can be transferred to another thread without copying.
 * Cloning the message objects would be slow, and would copy the larger buffers that their keys and values are views of.
 */
export interface PackedMessages {
  readonly topic: string;
  readonly partition: number;
  /** For each message, its `NUMBERS_PER_MESSAGE` numeric fields, followed by the size of each header value. */
  readonly numbers: Float64Array<ArrayBuffer>;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly headerKeys: readonly string[];
}

export function pack(at: Pick<Message, 'topic' | 'partition'>, messages: readonly Message[]): PackedMessages {
  const headerKeys: string[] = [];
  let size = 0;
  for (const { key, value, headers } of messages) {
    size += (key?.length ?? 0) + (value?.length ?? 0);
    if (headers.length === 0) continue;
    for (const header of headers) {
      headerKeys.push(header.key);
      size += header.value?.length ?? 0;
    }
  }
  const numbers = new Float64Array(messages.length * NUMBERS_PER_MESSAGE + headerKeys.length);
  const bytes = new Uint8Array(size);
  let numberAt = 0;
  let byteAt = 0;
  const putBytes = (field: Buffer | null): void => {
    numbers[numberAt++] = field?.length ?? MISSING;
    if (field === null) return;
    bytes.set(field, byteAt);
    byteAt += field.length;
  };
  for (const { offset, highWatermark, timestamp, timestampType, key, value, headers } of messages) {
    numbers[numberAt++] = offset;
    numbers[numberAt++] = highWatermark;
    numbers[numberAt++] = timestamp ?? NaN;
    numbers[numberAt++] = TIMESTAMP_TYPES.indexOf(timestampType);
    putBytes(key);
    putBytes(value);
    numbers[numberAt++] = headers.length;
    if (headers.length > 0) for (const header of headers) putBytes(header.value);
  }
  return { topic: at.topic, partition: at.partition, numbers, bytes, headerKeys };
}

export function unpack({ topic, partition, numbers, bytes, headerKeys }: PackedMessages): Message[] {
  const memory = bytes.buffer;
  // Otherwise, work that transfers one message's buffer to another thread would empty all messages.
  markAsUntransferable(memory);
  let numberAt = 0;
  let byteAt = 0;
  let headerAt = 0;
  const nextNumber = (): number => numbers[numberAt++] as number;
  const nextBytes = (): Buffer | null => {
    const size = nextNumber();
    return size === MISSING ? null : Buffer.from(memory, (byteAt += size) - size, size);
  };
  const nextHeader = (): MessageHeader => ({ key: headerKeys[headerAt++] as string, value: nextBytes() });
  const messages: Message[] = [];
  while (numberAt < numbers.length) {
    const offset = nextNumber();
    const highWatermark = nextNumber();
    const time = nextNumber();
    const timestampType = TIMESTAMP_TYPES[nextNumber()] ?? null;
    const key = nextBytes();
    const value = nextBytes();
    const length = nextNumber();
    const headers = length === 0 ? NO_HEADERS : Array.from({ length }, nextHeader);
    const fields = {
      offset,
      key,
      value,
      timestamp: Number.isNaN(time) ? null : time,
      timestampType,
      headers,
    };
    messages.push(new PlainMessage({ topic, partition, highWatermark }, fields, key, value));
  }
  return messages;
}
