import type { Message } from '../../../lib';
import { producer, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { waitFor } from '../../support/waitFor';
import {
  LIMIT_MS,
  soleMemberOf,
  numbered,
  offsetsOf,
  range,
  stored,
  take,
  topicWith,
} from '../support/streams';

describe.each([{ kafka: '0.8.2.2' }, { kafka: '3.9.1' }])('on Kafka $kafka', ({ kafka }) => {
  useCluster({ kafka, brokers: 2 });

  describe('pausing', () => {
    it('a stream stops its delivery until it is resumed, while the other stream continues', async () => {
      const topic = await topicWith([numbered(3), numbered(3)]);
      await using member = await soleMemberOf(topic, {}, { topics: { [topic]: 2 }, consume: true });
      await waitFor(() => member.messages.length === 6, { timeoutMs: LIMIT_MS, description: 'all messages' });
      member.stream(topic, 0).pause();
      await producer.send(topic, 0, numbered(3, 3));
      await producer.send(topic, 1, numbered(50, 3));
      const of = (partition: number): number[] =>
        offsetsOf(member.messages.filter((message) => message.partition === partition));
      await waitFor(() => of(1).length === 53, {
        timeoutMs: LIMIT_MS,
        description: 'messages of the other stream',
      });
      expect(of(0)).toEqual(range(3));
      member.stream(topic, 0).resume();
      await waitFor(() => of(0).length === 6, {
        timeoutMs: LIMIT_MS,
        description: 'messages of the resumed stream',
      });
      expect(of(0)).toEqual(range(6));
    });

    it('a partition lasts through a rebalance, while the other partition of the stream continues', async () => {
      const topic = await topicWith([numbered(3), numbered(3)]);
      await using member = await soleMemberOf(
        topic,
        {},
        { consume: true, topics: { [topic]: 1, absent: 1 } },
      );
      await waitFor(() => member.messages.length === 6, { timeoutMs: LIMIT_MS, description: 'all messages' });
      member.connector.pause([{ topic, partition: 0 }]);
      await producer.send(topic, 0, numbered(40, 3));
      await producer.send(topic, 1, numbered(40, 3));
      const of = (partition: number): number[] =>
        offsetsOf(member.messages.filter((message) => message.partition === partition));
      await waitFor(() => of(1).length === 43, {
        timeoutMs: LIMIT_MS,
        description: 'messages of the other partition',
      });

      const changes = (): number =>
        member.eventsOf('rebalance:finished').filter(({ changed }) => changed).length;
      const before = changes();
      // It shares only a topic without partitions, so nothing moves.
      await using other = await soleMemberOf(topic, {}, { topics: { absent: 1 } });
      await waitFor(() => changes() > before, { timeoutMs: LIMIT_MS, description: 'a rebalance' });
      await producer.send(topic, 1, numbered(40, 43));
      await waitFor(() => of(1).length === 83, {
        timeoutMs: LIMIT_MS,
        description: 'more messages of the other partition',
      });
      expect(of(0)).toEqual(range(3));
      expect(member.connector.ownedPartitions().map(({ paused }) => paused)).toEqual([true, false]);
      expect(other.owned).toEqual([]);

      member.connector.resume([{ topic, partition: 0 }]);
      await waitFor(() => of(0).length === 43, { timeoutMs: LIMIT_MS, description: 'messages after resume' });
      expect(of(0)).toEqual(range(43));
      expect(of(1)).toEqual(range(83));
      expect(() => member.connector.pause([{ topic, partition: 9 }])).toThrow(
        expect.objectContaining({ code: 'NOT_OWNED' }) as Error,
      );
    });

    it('a stream lasts through a rebalance', async () => {
      const topic = await topicWith([[], [], []]);
      await using member = await soleMemberOf(topic, {}, { topics: { [topic]: 2 }, consume: true });
      member.stream(topic, 0).pause();
      await using other = await soleMemberOf(topic, { 'consumer.id': 'z' });
      await waitFor(() => member.owned.length === 2 && other.owned.length === 1, {
        timeoutMs: LIMIT_MS,
        description: 'one partition for each stream',
      });
      await producer.send(topic, 0, numbered(1));
      // The other stream shows that there was time to deliver.
      for (const count of range(3, 1)) {
        await producer.send(topic, 1, numbered(1));
        await member.untilReceived(count);
      }
      member.stream(topic, 0).resume();
      await member.untilReceived(4);
      expect(member.messages.map(({ partition }) => partition)).toEqual([1, 1, 1, 0]);
    });

    it('also holds back messages that were already fetched, and stops fetching', async () => {
      const topic = await topicWith([numbered(20), numbered(20)]);
      await using member = await soleMemberOf(topic, { 'queued.max.message.chunks': 1 });
      const [first] = await take(member.stream(), 1);
      const paused = first?.partition ?? 0;
      member.connector.pause([{ topic, partition: paused }]);
      const others = await take(member.stream(), 20);
      expect(others.every(({ partition }) => partition === 1 - paused)).toBe(true);
      member.connector.resume([{ topic, partition: paused }]);
      const rest = await take(member.stream(), 19);
      expect(offsetsOf(rest)).toEqual(range(19, 1));
      expect(rest.every(({ partition }) => partition === paused)).toBe(true);
    });
  });

  describe('seeking', () => {
    it('moves back, forward, to the first message and to the end of the log', async () => {
      const topic = await topicWith([numbered(20)]);
      await using member = await soleMemberOf(topic);
      const { connector } = member;
      const next = async (count: number): Promise<number[]> => offsetsOf(await take(member.stream(), count));
      await expect(next(10)).resolves.toEqual(range(10));
      await connector.seek({ topic, partition: 0, nextOffset: 3 });
      expect(connector.ownedPartitions()[0]?.nextOffset).toBe(3);
      await expect(next(4)).resolves.toEqual([3, 4, 5, 6]);
      await connector.seek({ topic, partition: 0, nextOffset: 17 });
      await expect(next(2)).resolves.toEqual([17, 18]);
      await connector.seek({ topic, partition: 0, nextOffset: 'smallest' });
      await expect(next(2)).resolves.toEqual([0, 1]);
      await connector.seek({ topic, partition: 0, nextOffset: 'largest' });
      expect(connector.ownedPartitions()[0]?.nextOffset).toBe(20);
      await producer.send(topic, 0, numbered(1, 20));
      await expect(next(1)).resolves.toEqual([20]);

      for (const nextOffset of [-1, 0.5, 2 ** 53]) {
        await expect(connector.seek({ topic, partition: 0, nextOffset })).rejects.toMatchObject({
          code: 'OFFSET_INVALID',
        });
      }
      await expect(connector.seek({ topic, partition: 1, nextOffset: 0 })).rejects.toMatchObject({
        code: 'NOT_OWNED',
      });
    });

    it('inside a loop takes effect immediately, and the current message no longer moves the position', async () => {
      const topic = await topicWith([numbered(20)]);
      await using member = await soleMemberOf(topic);
      const got: number[] = [];
      for await (const { offset } of member.stream()) {
        got.push(offset);
        if (got.length === 5) await member.connector.seek({ topic, partition: 0, nextOffset: 1 });
        if (got.length === 7) break;
      }
      expect(got).toEqual([0, 1, 2, 3, 4, 1, 2]);
      await member.stop();
      await expect(stored(topic)).resolves.toBe('2');
    });

    it('finishes after a rebalance that starts in the meantime', async () => {
      const topic = await topicWith([numbered(5)]);
      await using member = await soleMemberOf(topic);
      await take(member.stream(), 3);
      const { connector } = member;
      const sought = new Promise<void>((resolve) => {
        const stopListening = connector.on('rebalance:started', () => {
          stopListening();
          resolve(connector.seek({ topic, partition: 0, nextOffset: 'smallest' }));
        });
      });
      // Its id sorts last, so it does not get the only partition.
      await using other = await soleMemberOf(topic, { 'consumer.id': 'z' });
      await sought;
      expect(offsetsOf(await take(member.stream(), 5))).toEqual(range(5));
      await other.stop();
    });

    it('to an offset beyond the end continues at the end, even with auto.offset.reset=smallest', async () => {
      const topic = await topicWith([numbered(5)]);
      await using member = await soleMemberOf(topic, { 'auto.offset.reset': 'smallest' });
      await take(member.stream(), 2);
      await member.connector.seek({ topic, partition: 0, nextOffset: 1000 });
      await waitFor(() => member.eventsOf('offset:reset').some(({ from }) => from === 1000), {
        timeoutMs: LIMIT_MS,
        description: 'the reset',
      });
      await producer.send(topic, 0, numbered(1, 5));
      expect(offsetsOf(await take(member.stream(), 1))).toEqual([5]);
      expect(member.eventsOf('offset:reset')).toContainEqual({
        topic,
        partition: 0,
        from: 1000,
        to: 5,
        why: 'out-of-range',
      });
    });
  });

  describe('a committed offset', () => {
    it.each(['smallest', 'largest'] as const)(
      'that is too high or absent applies auto.offset.reset=%s, and one that is not a number stops only its partition',
      async (reset) => {
        const topic = await topicWith([numbered(5), numbered(5), numbered(5), numbered(5)]);
        const at = (partition: number): string => `/consumers/group-${topic}/offsets/${topic}/${partition}`;
        await zookeeper.mkdirp(at(0).slice(0, -2));
        await zookeeper.create(at(0), '9999');
        await zookeeper.create(at(2), 'abc');
        await zookeeper.create(at(3), '2');
        await using member = await soleMemberOf(topic, { 'auto.offset.reset': reset });

        const messages: Message[] = [];
        const errors: unknown[] = [];
        const loop = (async () => {
          while (member.connector.state !== 'closed') {
            try {
              for await (const message of member.stream()) messages.push(message);
            } catch (error) {
              errors.push(error);
            }
          }
        })();
        const of = (partition: number): number[] =>
          offsetsOf(messages.filter((message) => message.partition === partition));
        await waitFor(() => member.eventsOf('offset:reset').length === 2, {
          timeoutMs: LIMIT_MS,
          description: 'two resets',
        });
        for (const partition of [0, 1, 2, 3]) await producer.send(topic, partition, numbered(1, 5));
        const expected = reset === 'smallest' ? range(6) : [5];
        await waitFor(() => of(0).includes(5) && of(1).includes(5) && of(3).includes(5), {
          timeoutMs: LIMIT_MS,
          description: 'the new messages of the other partitions',
        });
        expect([of(0), of(1), of(2), of(3)]).toEqual([expected, expected, [], [2, 3, 4, 5]]);
        const to = reset === 'smallest' ? 0 : 5;
        const resets = member.eventsOf('offset:reset');
        expect([...resets].sort((a, b) => a.partition - b.partition)).toEqual([
          { topic, partition: 0, from: 9999, to, why: 'out-of-range' },
          { topic, partition: 1, from: null, to, why: 'none' },
        ]);
        expect(errors).toHaveLength(1);
        expect(errors[0]).toMatchObject({ code: 'OFFSET_INVALID', context: { path: at(2) } });
        expect(member.eventsOf('partition:failed')).toHaveLength(1);

        await member.connector.seek({ topic, partition: 2, nextOffset: 'smallest' });
        await waitFor(() => of(2).length === 6, { timeoutMs: LIMIT_MS, description: 'the failed partition' });
        await member.stop();
        await loop;
        const positions = await Promise.all([0, 1, 2, 3].map((partition) => stored(topic, partition)));
        expect(positions).toEqual(['6', '6', '6', '6']);
      },
    );
  });
});
