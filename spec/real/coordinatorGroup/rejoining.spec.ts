import { joinKafkajs } from '../../support/clients/joinKafkajs';
import { TestGroup } from '../../support/group/TestGroup';
import { Producer } from '../../support/produce/Producer';
import { cluster, LATEST, LONG_SESSION, tap, useTappedBroker } from '../support/coordinators';

const properties = { 'heartbeat.interval.ms': 300 };

function groupWith(topics: Record<string, number>): Promise<TestGroup> {
  return TestGroup.on(cluster, { membership: 'coordinator', topics, properties });
}

async function produce(topic: string, partition: number, value: string): Promise<void> {
  await using producer = new Producer({
    brokers: cluster.brokers,
    magic: cluster.kafka.startsWith('0.') ? 0 : 2,
  });
  await producer.send(topic, partition, [{ key: null, value }]);
}

describe.each(['0.9.0.1', '2.8.2', '4.4.0'])('on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  // The broker would never respond to the first request, and never close its connection.
  it('a member does not repeat its join while the rebalance waits for another one', async () => {
    await using group = await groupWith({ slow: 3 });
    let isStuck = true;
    const waiting = await group.join({
      name: 'waiting',
      properties: { 'session.timeout.ms': 6_000, 'max.poll.interval.ms': 6_000 },
    });
    const slow = await group.join({
      properties: LONG_SESSION,
      handle: () => group.until('the end of the pause', () => !isStuck),
    });
    await group.settle(waiting, slow);
    await produce('slow', slow.connector.ownedPartitions()[0]?.partition ?? 0, 'slow');
    await slow.untilReceived(1);
    const joins = tap.requests('JoinGroup', 'waiting').length;
    const newJoins = (): number => tap.requests('JoinGroup', 'waiting').length - joins;
    const starting = group.join({ properties: LONG_SESSION });
    // The second check comes after its own rebalance timeout.
    await group.until(
      'three session timeouts',
      () => tap.requests('DescribeGroups', 'waiting').length >= 3 || newJoins() > 1,
    );
    const sent = newJoins();
    isStuck = false;
    await group.settle(waiting, slow, await starting);
    expect(sent).toBe(1);
  });

  if (kafka === '0.9.0.1') return;

  it('a static member that restarts with other topics gets its share of them', async () => {
    await using group = await groupWith({ a: 2, b: 2 });
    const asStatic = (id: string) => ({ 'group.instance.id': id, 'session.timeout.ms': 120_000 });
    await group.join({ properties: asStatic('one') });
    const owned: string[][] = [];
    for (const reading of [{}, { topics: { a: 1, b: 1 } }, { filter: { whitelist: 'b' } }, {}]) {
      const member = await group.join({ properties: asStatic('two'), ...reading });
      owned.push(member.owned);
      await group.leave(member);
    }
    expect(owned).toEqual([['a/1'], ['a/1', 'b/0', 'b/1'], ['b/0', 'b/1'], ['a/1']]);
  });

  it('the successor of kafkajs reads an added partition, but not the history of a quiet one', async () => {
    await using group = await groupWith({ quiet: 2 });
    await produce('quiet', 1, 'old');
    const kafkajs = await joinKafkajs(group, { fromBeginning: false });
    await group.until('a message for kafkajs', async () => {
      await produce('quiet', 0, 'new');
      return kafkajs.messages.length > 0;
    });
    await group.leave(kafkajs);
    await group.addPartitions(3);
    await produce('quiet', 2, 'added');
    const member = await group.join({ consume: false, properties: LATEST });
    const values: string[] = [];
    for await (const { value } of member.stream().messages({ until: 'end' })) values.push(String(value));
    expect(values.filter((value) => value !== 'new')).toEqual(['added']);
  });
});
