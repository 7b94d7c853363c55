import { ConnectorError } from '../common/errors';
import { orError, orNull } from '../common/orError';
import { isLegalTopicName } from '../zookeeper/paths';
import { withCluster } from './cluster/ClusterAccess';
import { unknownPartition, unknownTopic } from './cluster/logOffsets';
import { setUpAdmin } from './setUpAdmin';
import type { AdminSettings } from './types';

/**
 * Checks that the topics and the given partitions exist, and that the client may access them. It rejects if the brokers
 * report otherwise. The check joins no group and creates no topic.
 *
 * An illegal topic name or an unreachable server does not make this check fail. The consumer that is started afterwards
 * handles both cases better: it explains what is wrong with the name, and it waits for the server to come back.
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
