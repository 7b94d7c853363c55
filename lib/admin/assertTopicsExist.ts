import { ConnectorError } from '../common/errors';
import { orError, orNull } from '../common/orError';
import { isLegalTopicName } from '../zookeeper/paths';
import { withCluster } from './cluster/ClusterAccess';
import { unknownPartition, unknownTopic } from './cluster/logOffsets';
import { setUpAdmin } from './setUpAdmin';
import type { AdminSettings } from './types';

/**
 * Rejects if the brokers report that a topic does not exist, that the client may not access it, or that it lacks one of
 * the given partitions. The check joins no group and creates no topic.
 *
 * Two problems are left to the consumer that will read the topics. It gives a better error for an illegal topic name,
 * and it waits for unreachable servers to come back.
 */
export async function assertTopicsExist(
  settings: AdminSettings,
  {
    topics,
    partitions: wanted,
  }: { readonly topics: readonly string[]; readonly partitions: readonly number[] },
  signal: AbortSignal,
): Promise<void> {
  const found = await orError(
    withCluster(setUpAdmin(settings, { logger: null, signal }), (access) =>
      access.cluster.partitionsOf(topics.filter(isLegalTopicName), access.signal),
    ),
  );
  for (const [topic, partitions] of orNull(found) ?? []) {
    if (!ConnectorError.is(partitions)) {
      if (partitions.length === 0) throw unknownTopic(topic);
      const partition = wanted.find((one) => !partitions.includes(one));
      if (partition !== undefined) throw unknownPartition({ topic, partition }, partitions.length);
    } else if (!partitions.retriable) throw partitions;
  }
}
