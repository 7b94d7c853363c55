// Brokers before Kafka 2.1 delete an offset some time after its last commit, even while its group is running.
import { startCluster } from '../../support/cluster/startCluster';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { LONG_SESSION } from '../support/coordinators';
import { SHORT_RETENTION } from '../support/offsetExpiry';

describe('partitions without new messages', () => {
  // At the same time, because they mostly wait.
  it.concurrent.each(['0.9.0.1', '0.10.2.2', '1.1.1'])(
    'keep their offsets beyond the retention on Kafka %s',
    async (kafka) => {
      await using cluster = await startCluster({ on: 'real', kafka, brokerProperties: SHORT_RETENTION });
      await using producer = new Producer({ brokers: cluster.brokers });
      await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 2 });
      const { name, topic } = group;
      const offsets = new GroupOffsets(cluster.brokers, name);
      // Each check of the retention deletes the groups that have no members and no offsets. If it hits a group that its
      // first JoinGroup has just created, Kafka 1.1 responds with INCONSISTENT_GROUP_PROTOCOL. An offset prevents that.
      await offsets.store(topic, 1, 0);
      const member = await group.join({ properties: { ...LONG_SESSION, 'auto.commit.interval.ms': 5_000 } });
      await group.settle(member);
      await group.whileQuiet(async () => {
        await member.connector.commitOffsets();
        // This offset is younger, and nobody commits it again.
        const witness = new GroupOffsets(cluster.brokers, 'witness');
        await witness.store(topic, 0, 1);
        expect(await witness.stored(topic, 0)).toBe(1);
        await waitFor(
          async () => {
            await producer.send(topic, 1, [{ value: 'only this partition is busy' }]);
            return (await witness.stored(topic, 0)) === -1;
          },
          { description: 'the end of the retention', timeoutMs: 180_000, intervalMs: 1_000 },
        );
        expect(await offsets.stored(topic, 0)).toBe(await producer.offset(topic, 0));
        await member.stop();
      });
      await group.settle(await group.join({ properties: LONG_SESSION }));
      expect(await group.flaws()).toEqual(FLAWLESS);
    },
  );
});
