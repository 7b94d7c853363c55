import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { strategies } from '../support/coordinatorOptions';

const QUICK = {
  'group.consumer.heartbeat.interval.ms': '100',
  'group.consumer.min.heartbeat.interval.ms': '100',
};

it.each(['range', 'cooperative-sticky'])(
  'a classic member (%s) of a converted group reads a recreated topic only after the brokers have assigned it',
  async (strategy) => {
    await using cluster = await startCluster({ kafka: '4', brokerProperties: QUICK });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1, other: 1 } });
    await group.join({ topics: { other: 1 }, properties: { 'group.protocol': 'consumer' } });
    // No heartbeat tells it of the change in time.
    const slow = { 'heartbeat.interval.ms': 30_000, 'session.timeout.ms': 100_000 };
    const classic = await group.join({
      topics: { t: 1 },
      properties: { ...slow, ...strategies(strategy) },
    });
    const [old, fresh] = [numbered(3, 'old'), numbered(5, 'new')];
    cluster.produce('t', old);
    await untilReceived([classic], old);
    cluster.deleteTopic('t');
    cluster.createTopic('t');
    cluster.produce('t', fresh);
    await untilReceived([classic], [...old, ...fresh]);
    expect(classic.eventsOf('partitions:lost')).toEqual([{ partitions: [{ topic: 't', partition: 0 }] }]);
    expect(valuesOf([classic])).toEqual([...old, ...fresh]);
  },
);
