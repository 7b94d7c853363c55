import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';

it('a member that has noticed a recreation reads a partition that it takes over later from the first message', async () => {
  await using cluster = await startCluster({ kafka: '4' });
  await using group = await TestGroup.on(cluster, {
    membership: 'coordinator',
    partitions: 2,
    properties: {
      'auto.commit.enable': false,
      'auto.offset.reset': 'largest',
      'heartbeat.interval.ms': 100,
      'metadata.max.age.ms': 500,
    },
  });
  const { topic } = group;
  const idle = await group.join({ consume: false });
  const reader = await group.join();
  await group.until('both members to be fetching', () =>
    [idle, reader].every(({ connector }) => {
      const [only, ...others] = connector.ownedPartitions();
      return only?.highWatermark === 0 && others.length === 0;
    }),
  );

  cluster.deleteTopic(topic);
  cluster.createTopic(topic, { partitions: 2 });
  const produce = (value: string): unknown =>
    cluster.produce(
      topic,
      [0, 1].map((partition) => ({ partition, value })),
    );
  produce('first');
  await reader.untilReceived(1);
  const partition = 1 - (reader.messages[0]?.partition ?? 0);
  await group.leave(idle);
  await group.until('a fetch from the other partition', () =>
    reader.connector.ownedPartitions().some((at) => at.partition === partition && at.highWatermark === 1),
  );
  produce('second');

  const values = (): unknown[] =>
    reader.messages.filter((message) => message.partition === partition).map(({ value }) => value);
  await group.until('the second message', () => values().includes('second'));
  expect(values()).toEqual(['first', 'second']);
});
