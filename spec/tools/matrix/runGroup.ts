import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { startCluster } from '../../support/cluster/startCluster';
import { addressOf } from '../../support/group/everyKind';
import { LOADED } from '../../support/group/loadedGroup';
import type { GroupKind } from '../../support/group/Member';
import { joinLeaveKill } from '../../support/group/scenarios';
import { TestGroup } from '../../support/group/TestGroup';
import { linesOf } from './findings';

/**
 * Tests a group on real brokers while its members, which all use this package, join, leave and are killed. Resolves
 * with a list of everything that went wrong.
 */
export async function runGroup(kafka: string, membership: GroupKind): Promise<string[]> {
  try {
    await using cluster = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), kafka, brokers: 2 });
    // A ZooKeeper group gets a separate ZooKeeper, because Kafka 4 has none.
    await using zookeeper =
      membership === 'zookeeper' ? await startCluster({ on: 'real', kafka: '3.9.1', brokers: 0 }) : null;
    await using group = await TestGroup.on(cluster, {
      ...LOADED,
      ...(zookeeper !== null && {
        membership,
        zookeeperConnect: zookeeper.zookeeperConnect,
        properties: addressOf(cluster),
      }),
    });
    await joinLeaveKill(group);
    return linesOf(await group.end());
  } catch (error) {
    return [String(error).split('\n')[0] ?? ''];
  }
}
