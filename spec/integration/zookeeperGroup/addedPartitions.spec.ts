import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { LocalMember, type LocalMemberOptions } from '../../support/members/LocalMember';
import { offsetsIn, range } from '../../support/members/readOn';

useCluster({ kafka: '1.1.1' });

function memberOf(group: string, options: Partial<LocalMemberOptions>): Promise<LocalMember> {
  const properties = { 'auto.offset.reset': 'largest', ...options.properties } as const;
  return LocalMember.start({ zookeeperConnect: cluster.zookeeperConnect, group, ...options, properties });
}

const send = (topic: string, partition: number, ...values: string[]): Promise<unknown> =>
  producer.send(
    topic,
    partition,
    values.map((value) => ({ value })),
  );

const valuesOf = ({ messages }: LocalMember): unknown[] => messages.map(({ value }) => value).sort();

describe('with auto.offset.reset=largest', () => {
  it('every new owner reads an added partition from its first message until an offset is committed', async () => {
    await cluster.createTopic('moves', { partitions: 1 });
    const options = { topics: { moves: 1 } };
    const member = (name: string): Promise<LocalMember> =>
      memberOf('moves', { ...options, properties: { 'consumer.id': name, 'auto.commit.enable': false } });
    await using first = await member('a');
    await cluster.addPartitions('moves', 2);
    await send('moves', 1, '0', '1', '2');
    await first.untilReceived(3);
    await using second = await member('b');
    await second.untilReceived(3);
    expect(offsetsIn(second.messages, 1)).toEqual(range(0, 3));
  });

  it('a topic that the group subscribes to for the first time is read from its end, even if it is newer than the group', async () => {
    await cluster.createTopic('old', { partitions: 1 });
    await using first = await memberOf('mixed', { topics: { old: 1 } });
    await cluster.createTopic('young', { partitions: 1 });
    await send('young', 0, 'too early');
    await using second = await memberOf('mixed', { topics: { young: 1 } });
    await send('young', 0, 'in time');
    await second.untilReceived(1);
    expect([valuesOf(first), valuesOf(second)]).toEqual([[], ['in time']]);
  });
});
