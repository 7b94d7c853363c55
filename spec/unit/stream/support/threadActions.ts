import type { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { waitFor } from '../../../support/waitFor';
import { messageSet } from '../../kafka/support/encodeMessageSet';
import { feedRecords } from './parts';

/** Queues messages whose values are actions of scriptedWork.mjs. */
export function feedActions(partition: PartitionTopicInfo, ...actions: string[]): void {
  const from = partition.fetch.offset ?? 0;
  const messages = actions.map((action, n) => ({ offset: from + n, value: Buffer.from(action) }));
  feedRecords(partition, messageSet(messages), from + actions.length);
}

export function untilProcessed({ reader }: PartitionTopicInfo, nextOffset: number): Promise<boolean> {
  return waitFor(() => reader.processedOffset === nextOffset, { description: `position ${nextOffset}` });
}
