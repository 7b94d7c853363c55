import { startCluster } from '../support/cluster/startCluster';
import { addressOf } from '../support/group/everyKind';
import { joinLeaveKill } from '../support/group/scenarios';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';

describe('a group in a separate ZooKeeper', () => {
  it.each(['4.0.0', '4.4.0'])(
    'loses nothing on Kafka %s, and repeats only what a killed member had not committed',
    async (kafka) => {
      await using cluster = await startCluster({ on: 'real', kraft: true, kafka, brokers: 2 });
      await using zookeeper = await startCluster({ on: 'real', kafka: '3.9.1', brokers: 0 });
      await using group = await TestGroup.on(cluster, {
        partitions: 6,
        load: true,
        zookeeperConnect: zookeeper.zookeeperConnect,
        properties: addressOf(cluster),
      });
      await joinLeaveKill(group);
      expect(await group.end()).toEqual(FLAWLESS);
    },
  );
});
