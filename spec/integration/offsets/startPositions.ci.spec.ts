// The runner repeats these on real servers. startPositions.faults.ci.spec.ts has the cases that need embedded ones.
import type { KafkaStream } from '../../../lib';
import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { joinAs } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import { aged, hoursAgo, readToEnd, resetting } from '../support/positions';
import { numbered, take, untilError } from '../support/streams';

const positionsOf = ({ connector }: LocalMember): number[] =>
  connector.ownedPartitions().map(({ nextOffset }) => nextOffset);

const committedBy = (member: LocalMember): string[] =>
  member
    .eventsOf('offsets:committed')
    .flatMap(({ offsets }) => offsets.map(({ partition, nextOffset }) => `${partition}@${nextOffset}`))
    .sort();

describe.each([
  { kafka: '0.10.2.2', magic: 1 },
  { kafka: '3.9.1', magic: 2 },
] as const)('on Kafka $kafka', ({ kafka, magic }) => {
  useCluster({ kafka, brokers: 2, brokerProperties: { 'group.initial.rebalance.delay.ms': '0' } });

  beforeAll(() => cluster.createTopic('__consumer_offsets', { assignment: [[1], [1], [1]] }));

  /** Partition 0 has old and new messages, 1 only old ones, and 2 none. */
  async function agedGroup(): Promise<TestGroup> {
    const group = await TestGroup.on(cluster, { partitions: 3 });
    await producer.send(group.topic, 0, aged(5, 3, 1, 0), { magic });
    await producer.send(group.topic, 1, aged(6, 5), { magic });
    return group;
  }

  describe.each(['zookeeper', 'coordinator'] as const)('in a %s group', (kind) => {
    it('seek finds the first message from a time on, or the end', async () => {
      await using group = await agedGroup();
      const member = await joinAs(group, kind, group.name, resetting('smallest'));
      const seekAll = async (nextOffset: Date | 'earliest' | 'latest'): Promise<number[]> => {
        for (const at of member.connector.ownedPartitions())
          await member.connector.seek({ ...at, nextOffset });
        return positionsOf(member);
      };
      expect(await seekAll('latest')).toEqual([4, 2, 0]);
      expect(await seekAll('earliest')).toEqual([0, 0, 0]);
      expect(await seekAll(hoursAgo(-1))).toEqual([4, 2, 0]);
      // To a broker, the time -1 means the end.
      expect(await seekAll(new Date(-1))).toEqual([0, 0, 0]);
      expect(await seekAll(hoursAgo(4))).toEqual([1, 2, 0]);
      expect(await readToEnd(member.stream())).toEqual({ read: ['0@1', '0@2', '0@3'] });
    });

    it.each(['largest', 'none'] as const)('the rebalance listener can seek to a time (%s)', async (reset) => {
      await using group = await agedGroup();
      const member = group.prepare(
        resetting(reset, { 'group.membership': kind, 'bootstrap.servers': group.bootstrapServers }),
      );
      const { connector } = member;
      connector.setConsumerRebalanceListener({
        beforeStartingFetchers: async () => {
          for (const at of connector.ownedPartitions())
            await connector.seek({ ...at, nextOffset: hoursAgo(2) });
        },
      });
      await member.start();
      expect(committedBy(member)).toEqual(['0@2', '1@2', '2@0']);
      expect(await readToEnd(member.stream())).toEqual({ read: ['0@2', '0@3'] });
      expect(member.logged.warnings).not.toContainEqual(withKeywords('streams are ready'));
    });

    it('by_duration replaces missing offsets and those out of range, but no others', async () => {
      await using group = await agedGroup();
      const first = await joinAs(group, kind, group.name, resetting('by_duration:PT2H'));
      expect(committedBy(first)).toEqual(['0@2', '1@2', '2@0']);
      expect(await readToEnd(first.stream())).toEqual({ read: ['0@2', '0@3'] });
      await first.connector.seek({ topic: group.topic, partition: 0, nextOffset: 99 });
      await first.stop();

      await producer.send(group.topic, 1, aged(9), { magic });
      const second = await joinAs(group, kind, group.name, resetting('by_duration:PT4H'));
      expect(await readToEnd(second.stream())).toEqual({ read: ['0@1', '0@2', '0@3', '1@2'] });
      expect(second.eventsOf('offset:reset')).toMatchObject([{ from: 99, to: 1, why: 'out-of-range' }]);
    });

    it('none stops a partition without an offset until a seek, and reads the others', async () => {
      await using group = await agedGroup();
      const { topic } = group;
      const missing = { code: 'OFFSET_MISSING', retriable: false, context: { topic, partition: 1 } };
      const first = await joinAs(group, kind, group.name, resetting('none'));
      expect(positionsOf(first)).toEqual([-1, -1, -1]);
      expect(first.logged.warnings).not.toContainEqual(withKeywords('streams are ready'));
      await first.connector.seek({ topic, partition: 0, nextOffset: 2 });
      await first.connector.commitOffsets([{ topic, partition: 2, nextOffset: 0 }]);
      await first.stop();
      expect(committedBy(first).filter((at) => at.startsWith('1@'))).toEqual([]);

      const second = await joinAs(group, kind, group.name, resetting('none'));
      const loops = [await readToEnd(second.stream()), await readToEnd(second.stream())];
      expect(loops).toMatchObject([{ error: missing }, { error: missing }]);
      expect(loops.flatMap(({ read }) => read)).toEqual(['0@2', '0@3']);
      expect(second.eventsOf('partition:failed')).toMatchObject([
        { error: { message: withKeywords(`${topic}/1 … auto.offset.reset=none … seek`) } },
      ]);
      await group.until('a problem', () =>
        second.connector.health().problems.some(({ code }) => code === 'PARTITION_FAILED'),
      );
      await second.connector.seek({ topic, partition: 1, nextOffset: 'earliest' });
      await group.until('a committed offset', () => committedBy(second).includes('1@0'));
      expect(await readToEnd(second.stream())).toEqual({ read: ['1@0', '1@1'] });
      expect(second.eventsOf('offset:reset')).toEqual([]);
    });
  });

  it.each<[string, (stream: KafkaStream) => Promise<unknown>]>([
    ['for await', (stream) => take(stream, 1)],
    ['batches', (stream) => stream.batches({ until: 'end' })[Symbol.asyncIterator]().next()],
    ['batches that fill up', (stream) => stream.batches({ minMessages: 5 })[Symbol.asyncIterator]().next()],
    ['forEach', (stream) => stream.forEach(() => undefined, { until: 'end' })],
    ['forEachBatch', (stream) => stream.forEachBatch(() => undefined)],
  ])('none ends %s at an offset that is out of range, and leaves it stored', async (_, loop) => {
    await using group = await TestGroup.on(cluster, { partitions: 1, startAt: 99 });
    const { topic } = group;
    await producer.send(topic, 0, aged(0, 0), { magic });
    const member = await group.join(resetting('none'));
    await expect(loop(member.stream())).rejects.toMatchObject({
      code: 'OFFSET_OUT_OF_RANGE',
      message: withKeywords('position 99 … ends at offset 2 … seek'),
      context: { topic, partition: 0, offset: 99, nextOffset: 2 },
    });
    await member.connector.commitOffsets();
    expect([...(await group.stored()).values()]).toEqual([99]);
    await member.connector.seek({ topic, partition: 0, nextOffset: 1 });
    expect(await readToEnd(member.stream())).toEqual({ read: ['0@1'] });
  });

  it('createMessageStreams stores the seek of a listener that replaces a stored offset', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 1, startAt: 0 });
    const { topic } = group;
    await producer.send(topic, 0, aged(3, 1), { magic });
    const member = group.prepare(resetting('largest'));
    member.connector.setConsumerRebalanceListener({
      beforeStartingFetchers: () => member.connector.seek({ topic, partition: 0, nextOffset: hoursAgo(2) }),
    });
    await member.start();
    expect(committedBy(member)).toEqual(['0@1']);
    expect(member.logged.warnings).toEqual([]);
  });

  it('without a group, by_duration, none, a seek to a time and a paused topic work the same', async () => {
    await using group = await agedGroup();
    const { topic, bootstrapServers } = group;
    const alone = { 'group.membership': 'none', 'bootstrap.servers': bootstrapServers } as const;
    const byTime = await group.join(resetting('by_duration:PT2H', { ...alone, 'group.id': `${topic}-a` }));
    expect(await readToEnd(byTime.stream())).toEqual({ read: ['0@2', '0@3'] });
    byTime.connector.pause([{ topic }]);
    expect(byTime.connector.ownedPartitions().map(({ paused }) => paused)).toEqual([true, true, true]);

    const strict = await group.join(resetting('none', { ...alone, 'group.id': `${topic}-b` }));
    expect(await readToEnd(strict.stream())).toMatchObject({ read: [], error: { code: 'OFFSET_MISSING' } });
    for (const at of strict.connector.ownedPartitions())
      await strict.connector.seek({ ...at, nextOffset: hoursAgo(2) });
    expect(await readToEnd(strict.stream())).toEqual({ read: ['0@2', '0@3'] });
  });

  it('messages without timestamps are not skipped', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 1 });
    await producer.send(group.topic, 0, numbered(2), { magic: 0 });
    const error = { code: 'BROKER_ERROR', message: withKeywords('by its time … have no timestamps') };
    const member = await group.join(resetting('by_duration:PT1H'));
    expect(await readToEnd(member.stream())).toMatchObject({ read: [], error });
    const at = { topic: group.topic, partition: 0 };
    await expect(member.connector.seek({ ...at, nextOffset: hoursAgo(1) })).rejects.toMatchObject(error);
    await member.connector.seek({ ...at, nextOffset: 'earliest' });
    expect(await readToEnd(member.stream())).toEqual({ read: ['0@0', '0@1'] });
  });

  it('none and by_duration keep their positions through a broker restart and a change of the leader', async () => {
    const topics = { moving: { assignment: [[2, 1]] }, restarting: { assignment: [[2]] } };
    await using group = await TestGroup.on(cluster, { topics });
    const names = Object.keys(topics);
    const produce = async (...hours: number[]): Promise<void> => {
      for (const topic of names) await producer.send(topic, 0, aged(...hours), { magic });
    };
    const join = (name: string, reset: Parameters<typeof resetting>[0]): Promise<LocalMember> =>
      joinAs(group, 'zookeeper', name, { ...resetting(reset), topics: { moving: 1, restarting: 1 } });
    const seekAll = async ({ connector }: LocalMember): Promise<void> => {
      for (const at of connector.ownedPartitions()) await connector.seek({ ...at, nextOffset: hoursAgo(2) });
    };
    await produce(5, 1);
    const [byTime, sought, stopped] = await Promise.all([
      join('by-time', 'by_duration:PT2H'),
      join('sought', 'none'),
      join('stopped', 'none'),
    ]);
    await seekAll(sought);
    for (const topic of names)
      expect((await untilError(stopped.stream(topic))).error.code).toBe('OFFSET_MISSING');
    for (const member of [byTime, sought]) member.consume();
    await Promise.all([byTime.untilReceived(2), sought.untilReceived(2)]);

    await cluster.stopBroker(2);
    const late = join('late', 'by_duration:PT2H');
    await cluster.startBroker(2);
    await produce(0);
    await group.until('a seek', () => seekAll(stopped).then(() => true));
    for (const member of [stopped, await late]) member.consume();
    for (const member of [byTime, sought, stopped, await late]) {
      await member.untilReceived(4);
      const read = member.messages.map(({ topic, offset }) => `${topic}@${offset}`);
      expect(read.sort()).toEqual(['moving@1', 'moving@2', 'restarting@1', 'restarting@2']);
      expect(member.errors).toEqual([]);
    }
  });
});

describe.each([
  { kafka: '0.8.2.2', config: {}, why: 'Kafka 0.10.1 or later' },
  { kafka: '0.10.2.2', config: { 'message.format.version': '0.9.0' }, why: 'message.format.version' },
])('without timestamps on Kafka $kafka', ({ kafka, config, why }) => {
  useCluster({ kafka });

  it('seek and by_duration say why they cannot find a time, and none works', async () => {
    await using group = await TestGroup.on(cluster, { topics: { old: { config } } });
    await producer.send('old', 0, numbered(2));
    const at = { topic: 'old', partition: 0 };
    const error = { code: 'BROKER_ERROR', message: withKeywords(`old/0 by its time … ${why}`), context: at };
    const byTime = await joinAs(group, 'zookeeper', 'by-time', resetting('by_duration:P1D'));
    expect(await readToEnd(byTime.stream())).toMatchObject({ read: [], error });
    await expect(byTime.connector.seek({ ...at, nextOffset: new Date() })).rejects.toMatchObject(error);

    const strict = await joinAs(group, 'zookeeper', 'strict', resetting('none'));
    expect(await readToEnd(strict.stream())).toMatchObject({ error: { code: 'OFFSET_MISSING' } });
    await strict.connector.seek({ ...at, nextOffset: 7 });
    expect(await readToEnd(strict.stream())).toMatchObject({
      error: { code: 'OFFSET_OUT_OF_RANGE', context: { offset: 7, nextOffset: 2 } },
    });
    await strict.connector.seek({ ...at, nextOffset: 'earliest' });
    expect(await readToEnd(strict.stream())).toEqual({ read: ['0@0', '0@1'] });
  });
});
