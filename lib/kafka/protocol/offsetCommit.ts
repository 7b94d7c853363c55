import type { NextOffset } from '../../common/types';
import { readByTopic, writeByTopic, type PartitionResponse } from './topicGroups';
import type { KafkaRequest } from './wire';

/** Version 1 is for brokers since 0.8.2. Version 0 would store the offsets in ZooKeeper. */
export type OffsetCommitVersion = 1 | 2;

export const OFFSET_COMMIT_API_KEY = 8;

/** For groups whose members the coordinator does not manage. */
const UNMANAGED = { generationId: -1, memberId: '' };
/** Use the broker's clock and its offsets.retention.minutes. */
const NOW = -1;
const DEFAULT_RETENTION = -1;
const NO_METADATA = '';
const PARTITION_BYTES = 6;

/** Commits offsets to the group's coordinator. Version 1 has a timestamp per partition, version 2 one retention time for all. */
export function offsetCommitRequest(
  version: OffsetCommitVersion,
  group: string,
  positions: readonly NextOffset[],
  member: { readonly generationId: number; readonly memberId: string } = UNMANAGED,
): KafkaRequest<readonly PartitionResponse[]> {
  return {
    apiKey: OFFSET_COMMIT_API_KEY,
    apiVersion: version,
    name: `OffsetCommit v${version}`,
    write(writer) {
      writer.string(group);
      writer.int32(member.generationId);
      writer.string(member.memberId);
      if (version === 2) writer.int64(DEFAULT_RETENTION);
      writeByTopic(writer, positions, ({ partition, nextOffset }) => {
        writer.int32(partition);
        writer.int64(nextOffset);
        if (version === 1) writer.int64(NOW);
        writer.string(NO_METADATA);
      });
    },
    read: (reader) =>
      readByTopic(reader, PARTITION_BYTES, (topic) => ({
        topic,
        partition: reader.int32(),
        errorCode: reader.int16(),
      })),
  };
}
