import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { valuesOf } from '../../support/group/embeddedGroup';
import { joinEach, untilEach } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { KINDS_OF_TIER } from '../support/kindsOfTier';

describe.each(['1.1.1', '3.9.1'])('with auto.offset.reset=largest on Kafka %s', (kafka) => {
  useCluster({ kafka, brokerProperties: { 'group.initial.rebalance.delay.ms': '0' } });

  it('partitions and topics that are added while a member runs are read from their first message', async () => {
    // As many as offsets.topic.num.partitions, by which running brokers look for a group's coordinator.
    await cluster.createTopic('__consumer_offsets', { partitions: 3 });
    const properties = { 'auto.offset.reset': 'largest', 'metadata.max.age.ms': 1_000 } as const;
    await using group = await TestGroup.on(cluster, { topics: { grows: 1, other: 1 }, properties });
    await producer.send('grows', 0, [{ value: 'too early' }]);
    const members = [
      ...(await joinEach(group, KINDS_OF_TIER, 'named', { topics: { grows: 1, comes: 1 } })),
      ...(await joinEach(group, KINDS_OF_TIER, 'filtered', { filter: { whitelist: 'grows|comes' } })),
    ];
    await cluster.addPartitions('grows', 3);
    await producer.send('grows', 1, [{ value: 'a' }]);
    await producer.send('grows', 2, [{ value: 'b' }]);
    await cluster.createTopic('comes', { partitions: 2 });
    await producer.send('comes', 0, [{ value: 'c' }]);
    await producer.send('comes', 1, [{ value: 'd' }]);
    await untilEach(members, 'four messages', ({ messages }) => messages.length >= 4);
    expect(members.map((member) => valuesOf([member]).sort())).toEqual(
      members.map(() => ['a', 'b', 'c', 'd']),
    );
  });
});
