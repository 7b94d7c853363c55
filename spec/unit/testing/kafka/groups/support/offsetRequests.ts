import { NO_UUID } from '../../../../../../lib/kafka/protocol/encoding/types';
import { offsetCommitHandler } from '../../../../../../lib/testing/kafka/requests/offsetCommit';
import { offsetFetchHandler } from '../../../../../../lib/testing/kafka/requests/offsetFetch';
import type { Asked, GroupCluster } from './GroupCluster';

export interface CommitOptions extends Asked {
  readonly topic?: string;
  readonly group?: string;
  readonly memberId?: string;
  readonly groupInstanceId?: string | null;
  readonly generationId?: number;
  readonly metadata?: string | null;
  readonly commitTimestamp?: number;
}

/**
 * Commits offsets. Default: for the group "g" and the topic "t", in version 2.
 *
 * @param offsets - by partition
 * @returns error codes by partition
 */
export async function commit(
  cluster: GroupCluster,
  offsets: Readonly<Record<number, number>>,
  options: CommitOptions = {},
): Promise<Record<number, number | undefined>> {
  const { topic = 't', metadata = 'note', commitTimestamp = -1 } = options;
  const response = await cluster.request(
    offsetCommitHandler,
    {
      groupId: options.group ?? 'g',
      memberId: options.memberId ?? '',
      groupInstanceId: options.groupInstanceId ?? null,
      generationIdOrMemberEpoch: options.generationId ?? -1,
      retentionTimeMs: -1,
      topics: [
        {
          name: topic,
          topicId: NO_UUID,
          partitions: Object.entries(offsets).map(([partition, committedOffset]) => ({
            partitionIndex: Number(partition),
            committedOffset,
            committedLeaderEpoch: 4,
            committedMetadata: metadata,
            commitTimestamp,
          })),
        },
      ],
    },
    { version: 2, ...options },
  );
  const { partitions = [] } = response.topics?.[0] ?? {};
  return Object.fromEntries(
    partitions.map(({ partitionIndex = -1, errorCode }) => [partitionIndex, errorCode] as const),
  );
}

/** Offset, metadata and error code of each partition. Default: of the group "g" and the topic "t", in version 1. */
export async function fetchOffsets(
  cluster: GroupCluster,
  partitions: readonly number[],
  { topic = 't', group = 'g', ...requested }: Pick<CommitOptions, 'topic' | 'group' | keyof Asked> = {},
): Promise<unknown[]> {
  const response = await cluster.request(
    offsetFetchHandler,
    {
      groupId: group,
      topics: [{ name: topic, partitionIndexes: partitions }],
      groups: [],
      requireStable: false,
    },
    { version: 1, ...requested },
  );
  const fetched = response.topics?.[0]?.partitions ?? [];
  return fetched.map(({ committedOffset, metadata, errorCode }) => [committedOffset, metadata, errorCode]);
}
