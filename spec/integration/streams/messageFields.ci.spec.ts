import { decoders } from '../../../lib';
import { producer, useCluster } from '../../support/cluster/useCluster';
import {
  soleMemberOf,
  numbered,
  offsetsOf,
  range,
  stored,
  take,
  topicWith,
  untilError,
} from '../support/streams';

describe.each([
  { kafka: '0.8.2.2', formats: [{ magic: 0 }] as const },
  { kafka: '3.9.1', formats: [{ magic: 0 }, { magic: 1 }] as const },
])('on Kafka $kafka', ({ kafka, formats }) => {
  useCluster({ kafka, brokers: 2 });

  describe('messages', () => {
    it('are decoded as utf8 and json, or copied', async () => {
      const messages = [
        { key: 'ключ', value: '{"n":1}' },
        { key: 'k', value: '[2]' },
      ];
      const topic = await topicWith([messages]);
      await using member = await soleMemberOf(
        topic,
        {},
        {
          streams: { keyDecoder: decoders.utf8, valueDecoder: decoders.json },
        },
      );
      const decoded = await take(member.stream(), 2);
      expect(decoded.map(({ key, value }) => [key, value])).toEqual([
        ['ключ', { n: 1 }],
        ['k', [2]],
      ]);
      await member.stop();

      await using copier = await soleMemberOf(
        topic,
        {},
        {
          streams: { valueDecoder: decoders.copy },
        },
      );
      await copier.connector.seek({ topic, partition: 0, nextOffset: 0 });
      const [copied] = await take(copier.stream(), 1);
      expect(copied?.value).toEqual(Buffer.from('{"n":1}'));
    });

    it('are views of the fetched data, or copies that keep nothing else in memory', async () => {
      const value = 'v'.repeat(40_000); // too large for Node's pool
      const topic = await topicWith([[{ value }, { value }, { value }]]);
      await using viewer = await soleMemberOf(topic);
      const [view] = await take(viewer.stream(), 1);
      expect(view?.value?.toString()).toBe(value);
      expect(view?.value?.buffer.byteLength).toBeGreaterThan(120_000);
      await viewer.stop();
      await using copier = await soleMemberOf(topic, {}, { streams: { valueDecoder: decoders.copy } });
      const [copy] = await take(copier.stream(), 1);
      expect(copy?.value?.toString()).toBe(value);
      expect(copy?.value?.buffer.byteLength).toBe(40_000);
    });

    it('that a decoder rejects stop only their partition, until a seek skips them', async () => {
      const topic = await topicWith([
        [{ value: '{"n":0}' }, { value: 'broken' }, { value: '{"n":2}' }],
        [{ value: '{"n":10}' }],
      ]);
      await using member = await soleMemberOf(topic, {}, { streams: { valueDecoder: decoders.json } });
      const { messages, error } = await untilError(member.stream());
      expect(error).toMatchObject({
        code: 'DECODE_FAILED',
        retriable: false,
        context: { topic, partition: 0, offset: 1, nextOffset: 2 },
      });
      expect(error.cause).toBeInstanceOf(Error);
      expect(member.eventsOf('partition:failed')).toEqual([{ topic, partition: 0, error }]);

      // The other partitions continue, this one does not.
      const rest = messages.some(({ partition }) => partition === 1) ? 0 : 1;
      await producer.send(topic, 1, [{ value: '{"n":11}' }, { value: '{"n":12}' }]);
      const others = await take(member.stream(), rest + 2);
      expect(others.every(({ partition }) => partition === 1)).toBe(true);
      // At most the first positions are stored, never one after the rejected message.
      expect([null, '0', '1']).toContain(await stored(topic));
      await member.connector.seek({ topic, partition: 0, nextOffset: error.context.nextOffset ?? -1 });
      const [next] = await take(member.stream(), 1);
      expect(next).toMatchObject({ partition: 0, offset: 2, value: { n: 2 } });
      expect(member.eventsOf('partition:failed')).toHaveLength(1);
    });

    it('that a decoder rejects within a batch cause an error after the valid ones before them are delivered', async () => {
      const topic = await topicWith([[{ value: '0' }, { value: '1' }, { value: '}' }, { value: '3' }]]);
      await using member = await soleMemberOf(topic, {}, { streams: { valueDecoder: decoders.json } });
      const batches = member.stream().batches();
      await expect(batches.next()).resolves.toMatchObject({
        value: { nextOffset: 2, messages: [{ value: 0 }, { value: 1 }] },
      });
      await expect(batches.next()).rejects.toMatchObject({
        code: 'DECODE_FAILED',
        context: { offset: 2, nextOffset: 3 },
      });
      await member.stop();
      await expect(stored(topic)).resolves.toBe('2'); // the next member gets the same error
    });

    it.each(formats)('distinguish null from empty keys and values, in format %j', async (format) => {
      const all = [null, '', 'x'].flatMap((key) => [null, '', 'y'].map((value) => ({ key, value })));
      const topic = await topicWith([all], format);
      await using member = await soleMemberOf(topic, {}, { streams: { keyDecoder: decoders.utf8 } });
      const messages = await take(member.stream(), all.length);
      expect(messages.map(({ key, value }) => ({ key, value: value?.toString() ?? null }))).toEqual(all);
    });

    it.each(formats)('in gzip sets are delivered one by one, in format %j', async (format) => {
      const topic = await topicWith([numbered(100)], { ...format, gzip: true });
      await producer.send(topic, 0, numbered(50, 100), { ...format, gzip: true });
      await using first = await soleMemberOf(topic);
      const messages = await take(first.stream(), 40);
      expect(messages.map(({ offset, value }) => [offset, value?.toString()])).toEqual(
        range(40).map((n) => [n, String(n)]),
      );
      await first.stop();
      await expect(stored(topic)).resolves.toBe('40');
      // It starts in the middle of a set.
      await using second = await soleMemberOf(topic);
      expect(offsetsOf(await take(second.stream(), 110))).toEqual(range(110, 40));
    });

    it('have the timestamp that the broker stores', async () => {
      const topic = await topicWith([[{ value: 'without' }]]);
      const timestamp = 1_700_000_000_123;
      const magic = kafka === '0.8.2.2' ? 0 : 1;
      await producer.send(topic, 0, [{ value: 'with', timestamp }], { magic });
      await using member = await soleMemberOf(topic);
      const times = (await take(member.stream(), 2)).map((message) => [
        message.timestamp,
        message.timestampType,
      ]);
      expect(times[0]?.[0]).toBeNull();
      expect(times[1]).toEqual(magic === 0 ? [null, null] : [timestamp, 'create']);
    });

    it('larger than fetch.message.max.bytes are fetched with a larger limit, up to fetch.max.bytes', async () => {
      const topic = await topicWith([
        [{ value: 'small' }, { value: 'x'.repeat(50_000) }, { value: 'small again' }],
        numbered(3),
      ]);
      const properties = { 'fetch.message.max.bytes': 300, 'fetch.max.bytes': 60_000 };
      await using member = await soleMemberOf(topic, properties);
      const messages = await take(member.stream(), 6);
      const sizes = messages
        .filter(({ partition }) => partition === 0)
        .map(({ offset, value }) => [offset, value?.length]);
      expect(sizes).toEqual([
        [0, 5],
        [1, 50_000],
        [2, 11],
      ]);
      expect(member.eventsOf('partition:failed')).toEqual([]);
    });

    it('larger than fetch.max.bytes are read if the broker always returns at least one message, and cause an error otherwise', async () => {
      const topic = await topicWith([[]]);
      await producer.send(topic, 0, [{ value: 'small' }]);
      await producer.send(topic, 0, [{ value: 'x'.repeat(50_000) }]);
      await producer.send(topic, 0, [{ value: 'small again' }]);
      const properties = { 'fetch.message.max.bytes': 300, 'fetch.max.bytes': 20_000 };
      await using member = await soleMemberOf(topic, properties);
      const [first] = await take(member.stream(), 1);
      expect(first?.offset).toBe(0);
      const outcome = await take(member.stream(), 1).catch((error: unknown) => error);
      const isOld = kafka === '0.8.2.2';
      const tooLarge = {
        code: 'MESSAGE_TOO_LARGE',
        context: { topic, partition: 0, offset: 1, nextOffset: 2 },
      };
      expect(outcome).toMatchObject(isOld ? tooLarge : [{ offset: 1 }]);
      expect(member.eventsOf('partition:failed')).toHaveLength(isOld ? 1 : 0);
      await member.connector.seek({ topic, partition: 0, nextOffset: 2 });
      const [last] = await take(member.stream(), 1);
      expect(last?.value?.toString()).toBe('small again');
    });
  });
});
