import { ConnectorError } from '../common/errors';
import { orError, orNull } from '../common/orError';
import { isLegalTopicName } from '../zookeeper/paths';
import { withCluster } from './cluster/ClusterAccess';
import { unknownPartition, unknownTopic } from './cluster/logOffsets';
import { setUpAdmin } from './setUpAdmin';
import type { AdminSettings } from './types';

/**
 * Rejects if a topic is known to be missing or unauthorized, or to lack one of the given partitions. The check joins no
 * group and creates no topic. It ignores illegal topic names and outages, because the connector reports the former
 * better and waits out the latter.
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
