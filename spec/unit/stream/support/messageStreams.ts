import type { KafkaStream } from '../../../../lib/common/types';
import type { MessageStreamSettings } from '../../../../lib/stream/MessageStream';
import type { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { CRC_AT, damaged, entry } from '../../kafka/support/encodeMessageSet';
import { feedRecords, infoOf, streamOf, textOf, type StreamUnderTest } from './parts';

export const DONE = { value: undefined, done: true };

interface Parts extends StreamUnderTest {
  readonly a: PartitionTopicInfo;
  readonly b: PartitionTopicInfo;
}

export function parts(settings: Partial<MessageStreamSettings<Buffer, Buffer>> = {}): Parts {
  const tested = streamOf(settings);
  const { queue } = tested.stream;
  return { ...tested, a: infoOf(queue), b: infoOf(queue, { partition: 1 }) };
}

/** A message that cannot be delivered. */
export function feedCorrupt(info: PartitionTopicInfo): void {
  const offset = info.fetch.offset ?? 0;
  feedRecords(info, damaged(entry({ offset }), CRC_AT), offset + 1);
}

/** The values of the next `count` messages, read by a loop that ends with `break` after the last one. */
export async function read(
  stream: AsyncIterable<{ value: Buffer | null }>,
  count: number,
): Promise<(string | null)[]> {
  const values: (string | null)[] = [];
  for await (const message of stream) {
    values.push(textOf(message));
    if (values.length === count) break;
  }
  return values;
}

/** Like `read`, but the loop ends with its signal, so the last message is processed and the next loop continues after it. */
export async function readAndFinish(stream: KafkaStream, count: number): Promise<(string | null)[]> {
  const values: (string | null)[] = [];
  const ending = new AbortController();
  for await (const message of stream.messages({ signal: ending.signal })) {
    if (values.push(textOf(message)) === count) ending.abort();
  }
  return values;
}
