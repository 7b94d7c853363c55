import { embeddedGroup, numbered, untilReceived, valuesOf } from '../../support/group/embeddedGroup';
import { strategies } from '../support/CoordinatedScene';

const QUICK = {
  'group.consumer.heartbeat.interval.ms': '100',
  'group.consumer.min.heartbeat.interval.ms': '100',
};

it.each(['range', 'cooperative-sticky'])(
  'a classic member (%s) of a converted group reads a recreated topic only after the brokers have assigned it',
  async (strategy) => {
    await using group = await embeddedGroup({
      kafka: '4',
      topics: { t: 1, other: 1 },
      brokerProperties: QUICK,
    });
    const { cluster } = group;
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
