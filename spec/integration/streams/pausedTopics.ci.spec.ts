import type { PauseTarget } from '../../../lib/common/positionTypes';
import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { connectorErrorOf } from '../../support/connectorErrorOf';
import { EVERY_KIND, joinAs } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import { numbered } from '../support/streams';

useCluster({ kafka: '3.9.1', brokerProperties: { 'group.initial.rebalance.delay.ms': '0' } });

beforeAll(() => cluster.createTopic('__consumer_offsets', { partitions: 3 }));

const pausedOf = ({ connector }: LocalMember): string[] =>
  connector
    .ownedPartitions()
    .filter(({ paused }) => paused)
    .map(({ topic, partition }) => `${topic}/${partition}`)
    .sort();

describe('a paused topic', () => {
  it.concurrent.each(EVERY_KIND)(
    'includes later partitions, and can be resumed in parts (%s)',
    async (kind) => {
      const [topic, other] = [`paused-${kind}`, `other-${kind}`];
      await using group = await TestGroup.on(cluster, { topics: { [topic]: 2, [other]: 1 } });
      const member = await joinAs(group, kind, 'g', {
        topics: { [topic]: 1, [other]: 1 },
        properties: { 'metadata.max.age.ms': 200 },
      });
      const { connector } = member;
      const received = (): string[] => member.messages.map((at) => `${at.topic}/${at.partition}`).sort();
      connector.pause([{ topic }]);
      connector.resume([{ topic, partition: 1 }]);
      await group.addPartitions(3);
      await group.until('the new partition', () => member.owned.length === 4);
      expect(pausedOf(member)).toEqual([`${topic}/0`, `${topic}/2`]);

      for (const partition of [0, 2, 1]) await producer.send(topic, partition, numbered(1));
      await producer.send(other, 0, numbered(1));
      await member.untilReceived(2);
      expect(received()).toEqual([`${other}/0`, `${topic}/1`]);

      connector.pause([{ topic, partition: 1 }]);
      connector.resume([{ topic }]);
      expect(pausedOf(member)).toEqual([]);
      await member.untilReceived(4);
      expect(received()).toEqual([`${other}/0`, `${topic}/0`, `${topic}/1`, `${topic}/2`]);
    },
  );

  it('is never the result of a wrong call', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 2 });
    const { topic } = group;
    const member = await group.join();
    const errorOf = (call: 'pause' | 'resume', target: object): unknown =>
      connectorErrorOf(() => member.connector[call]([{ topic }, target as PauseTarget]));
    for (const call of ['pause', 'resume'] as const) {
      expect(errorOf(call, { topic, partitions: [0] })).toMatchObject({
        code: 'CONFIG_INVALID',
        message: withKeywords(`${call} takes … partitions.map((partition) => ({ topic, partition }))`),
      });
    }
    for (const more of [{ partition: undefined }, { partition: '0' }, { partitionId: 0 }])
      expect(errorOf('pause', { topic, ...more })).toMatchObject({ code: 'CONFIG_INVALID' });
    expect(errorOf('pause', { topic, partition: 7 })).toMatchObject({ code: 'NOT_OWNED' });
    expect(errorOf('pause', { topic: 'misspelt' })).toMatchObject({
      code: 'NOT_OWNED',
      message: withKeywords('misspelt … no stream'),
    });
    expect(pausedOf(member)).toEqual([]);
  });
});
