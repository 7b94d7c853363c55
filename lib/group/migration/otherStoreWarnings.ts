import type { Cluster } from '../../cluster/Cluster';
import { REPEAT_OR_SKIP } from '../../cluster/SetUpWarnings';
import { inParallel } from '../../common/inParallel';
import { keyOf, namesOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import { isCommittedOffset, type CommittedOffsets } from '../../offsets/OffsetStore';
import { GroupPaths } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import { COPY_TO_KAFKA } from '../newGroupWarnings';
import type { KafkaGroup } from './KafkaGroup';
import { missingOffsets } from './missingOffsets';

/*
 * Warnings about offsets in the store that a ZooKeeper group does not read. Neither advises dual commit as the way back:
 * the member may have committed the end of the log by then, and the larger offset would win. The advice is conditional,
 * because a member cannot tell a forgotten setting from stale offsets in the other store.
 *
 * There is no warning in these cases:
 *
 * - A ZooKeeper group has become a coordinator group, and `zookeeper.connect` was removed in the same step.
 * - `offsets.storage=kafka` is missing, and the brokers are older than Kafka 0.10.2.
 * - A member that reads its offsets only from Kafka finds some there, although the group has since committed only to
 *   ZooKeeper.
 * - The connector has `group.membership=none`, so it never checks the other store.
 *
 * A member at the coordinator cannot see running members in ZooKeeper either. But if those commit to Kafka, they warn,
 * because their commits fail.
 */

interface OwnOffsets {
  readonly partitions: readonly TopicPartition[];
  readonly offsets: CommittedOffsets;
}

/** Makes both checks for a migrating member. It does not wait for the coordinator, and never rejects. */
export async function warnOfOtherStore(
  context: Context,
  cluster: Cluster,
  { session, kafka }: { readonly session: ZookeeperSession; readonly kafka: KafkaGroup },
  own: OwnOffsets,
): Promise<void> {
  const { config, logger } = context;
  if (config['offsets.storage'] === 'kafka')
    return warnOfOffsetsInZookeeper(
      context,
      cluster,
      session,
      missingOffsets(own.partitions, own.offsets, cluster),
    );
  void kafka
    .offsets()
    .then((all) =>
      warnOfOffsetsInKafka(context, cluster, own, new Map(all.map((at) => [keyOf(at), at.offset]))),
    )
    .catch((error: unknown) =>
      logger.debug('it is unknown whether the group has offsets in Kafka', { error }),
    );
}

/** Warns if Kafka has an offset for a partition that has a lower one or none in ZooKeeper. */
export function warnOfOffsetsInKafka(
  { config }: Context,
  cluster: Cluster,
  { partitions, offsets }: OwnOffsets,
  inKafka: ReadonlyMap<string, number>,
): void {
  const missing = new Set(missingOffsets(partitions, offsets, cluster));
  const ahead = partitions.filter((at) => {
    const [own, other = -1] = [offsets.get(keyOf(at)), inKafka.get(keyOf(at))];
    return isCommittedOffset(own) ? own.nextOffset < other : missing.has(at) && other >= 0;
  });
  if (ahead.length === 0 || config['offsets.storage'] === 'kafka') return;
  cluster.setUpWarnings.warn(
    'offsets.storage',
    `the group's highest offsets for ${namesOf(ahead)} are only in Kafka, and this member starts without them, ` +
      `so it may ${REPEAT_OR_SKIP}. Unless they are stale, stop the group, and follow ` +
      '"Changed settings" in docs/troubleshooting.md',
  );
}

/**
 * Warns if ZooKeeper has an offset for a partition that has none in Kafka. Never rejects.
 *
 * @param missing - the partitions that have no offset in the member's store
 */
export async function warnOfOffsetsInZookeeper(
  { config }: Context,
  { setUpWarnings }: Cluster,
  session: ZookeeperSession,
  missing: readonly TopicPartition[],
): Promise<void> {
  if (config['offsets.storage'] === 'zookeeper' || config['dual.commit.enabled']) return;
  const paths = new GroupPaths(config['group.id']);
  const nodes = await inParallel(missing, ({ topic, partition }) =>
    session.exists(paths.offset(topic, partition)).catch(() => null),
  );
  const ignored = missing.filter((_, index) => nodes[index] !== null);
  if (ignored.length === 0) return;
  setUpWarnings.warn(
    'offsets.storage',
    `the group's offsets for ${namesOf(ignored)} are only in ZooKeeper, and with ` +
      `dual.commit.enabled=false this member starts without them, so it may ${REPEAT_OR_SKIP}. ` +
      "If you have never moved this group's offsets to Kafka, " +
      COPY_TO_KAFKA,
  );
}
