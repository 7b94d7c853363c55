import { randomBytes } from 'node:crypto';

import { producer, zookeeper } from '../../support/cluster/useCluster';
import { changed } from '../../support/corruption/corruption';
import { flipped } from '../../support/flipped';
import { offsetsIn, range, readOn } from '../../support/members/readOn';
import { craftedSet, craftedWrapper, GZIP, SNAPPY } from '../../support/produce/craftedSets';
import { soleMemberOf, stored } from '../support/streams';
import {
  newTopic,
  sendEach,
  tap,
  untilErrors,
  untilRead,
  useTamperedBroker,
  valueAtOn,
  VALUES,
  withCodec,
} from '../support/tamperedBroker';

describe.each([{ kafka: '0.8.2.2' }, { kafka: '3.9.1' }])('on Kafka $kafka', ({ kafka }) => {
  const isOld = kafka === '0.8.2.2';
  const valueAt = valueAtOn(kafka);

  useTamperedBroker(kafka);

  describe('a message with a wrong checksum', () => {
    it('stops only its partition, and is read after a seek to it once responses are intact', async () => {
      const topic = await newTopic({ partitions: 2 });
      await sendEach(topic, VALUES);
      await producer.send(
        topic,
        1,
        VALUES.map((_, n) => ({ value: String(n) })),
      );
      tap.tamper = (response) => flipped(response, 'to-be-damaged');
      await using member = await soleMemberOf(topic);
      const read = readOn(member);
      await untilErrors(read, 1);
      await untilRead(read, 1, range(0, 10));
      expect(read.errors).toEqual([
        expect.objectContaining({
          code: 'MESSAGE_CORRUPT',
          retriable: false,
          context: { topic, partition: 0, offset: 5, nextOffset: 6 },
        }),
      ]);
      await producer.send(topic, 1, VALUES.slice(6, 9));
      await untilRead(read, 1, range(0, 13));
      expect(offsetsIn(read.messages, 0)).toEqual(range(0, 5));
      expect(member.eventsOf('partition:failed')).toEqual([{ topic, partition: 0, error: read.errors[0] }]);
      expect(member.eventsOf('fetch:failed')).toEqual([]);

      tap.tamper = (response) => response;
      await member.connector.seek({ topic, partition: 0, nextOffset: 5 });
      await untilRead(read, 0, range(0, 10));
      await member.stop();
      await read.ended;
      expect(offsetsIn(read.messages, 0)).toEqual(range(0, 10));
      expect(offsetsIn(read.messages, 1)).toEqual(range(0, 13));
      expect(read.errors).toHaveLength(1);
      await expect(stored(topic)).resolves.toBe('10');
    });

    it('also stops the next member, until that member seeks past it', async () => {
      const topic = await newTopic();
      await sendEach(topic, VALUES);
      tap.tamper = (response) => flipped(response, 'to-be-damaged');
      await using first = await soleMemberOf(topic);
      const read = readOn(first);
      await untilErrors(read, 1);
      await first.stop();
      await expect(stored(topic)).resolves.toBe('5');
      await using second = await soleMemberOf(topic);
      const reread = readOn(second);
      await untilErrors(reread, 1);
      const [error] = reread.errors;
      expect(error).toMatchObject({ code: 'MESSAGE_CORRUPT', context: { offset: 5, nextOffset: 6 } });
      await second.connector.seek({ topic, partition: 0, nextOffset: error?.context.nextOffset ?? -1 });
      await untilRead(reread, 0, range(6, 10));
      await second.stop();
      expect(offsetsIn(reread.messages, 0)).toEqual(range(6, 10));
      await expect(stored(topic)).resolves.toBe('10');
    });
  });

  it('a message with an impossible size causes MESSAGE_CORRUPT after the messages before it are delivered', async () => {
    const topic = await newTopic();
    await sendEach(topic, VALUES);
    tap.tamper = (response) => {
      const at = response.indexOf('to-be-damaged') - valueAt;
      return at < 0 ? response : changed(response, (copy) => copy.writeInt32BE(-1, at + 8));
    };
    await using member = await soleMemberOf(topic);
    const read = readOn(member);
    await untilErrors(read, 1);
    expect(offsetsIn(read.messages, 0)).toEqual(range(0, 5));
    expect(read.errors[0]).toMatchObject({
      code: 'MESSAGE_CORRUPT',
      context: { topic, partition: 0, offset: 5, nextOffset: 6 },
    });
  });

  describe('a compressed set', () => {
    it('in snappy is delivered', async () => {
      const topic = await newTopic();
      const magic = isOld ? 0 : 1;
      await producer.send(topic, 0, VALUES.slice(0, 3), { magic });
      await producer.sendRaw(topic, 0, craftedWrapper(SNAPPY, VALUES.slice(3, 7), magic), { magic });
      await producer.send(topic, 0, VALUES.slice(7), { magic });
      await using member = await soleMemberOf(topic);
      const read = readOn(member);
      await untilRead(read, 0, range(0, 10));
      await member.stop();
      expect(offsetsIn(read.messages, 0)).toEqual(range(0, 10));
      expect(read.messages.map(({ value }) => String(value))).toEqual(VALUES.map(({ value }) => value));
      expect(read.errors).toEqual([]);
    });

    it('with an unknown codec causes CODEC_UNSUPPORTED and is never delivered, and a seek skips it', async () => {
      const topic = await newTopic({ partitions: 2 });
      await sendEach(topic, VALUES);
      await producer.send(topic, 1, VALUES.slice(6));
      tap.tamper = (response) => withCodec(response, 5, valueAt);
      await using member = await soleMemberOf(topic);
      const read = readOn(member);
      await untilErrors(read, 1);
      await untilRead(read, 1, range(0, 4));
      const [error] = read.errors;
      expect(error).toMatchObject({
        code: 'CODEC_UNSUPPORTED',
        context: { topic, partition: 0, offset: 5, nextOffset: 6 },
      });
      expect(error?.message).toContain('number 5');
      expect(offsetsIn(read.messages, 0)).toEqual(range(0, 5));
      await member.connector.seek({ topic, partition: 0, nextOffset: error?.context.nextOffset ?? -1 });
      await untilRead(read, 0, [...range(0, 5), ...range(6, 10)]);
      await member.stop();
      expect(offsetsIn(read.messages, 0)).toEqual([...range(0, 5), ...range(6, 10)]);
      expect(read.errors).toHaveLength(1);
    });

    it('in gzip that is larger than a fetch is fetched with a larger limit, or causes MESSAGE_TOO_LARGE for the whole set', async () => {
      const topic = await newTopic();
      const large = range(0, 20).map(() => ({ value: randomBytes(2500).toString('hex') }));
      await producer.send(topic, 0, large, { gzip: true, magic: isOld ? 0 : 1 });
      await producer.send(topic, 0, VALUES);
      const small = { 'fetch.message.max.bytes': 1000 };
      await using enough = await soleMemberOf(topic, { ...small, 'fetch.max.bytes': 100_000 });
      const all = readOn(enough);
      await untilRead(all, 0, range(0, 30));
      await enough.stop();
      expect(offsetsIn(all.messages, 0)).toEqual(range(0, 30));
      expect(all.errors).toEqual([]);

      await zookeeper.set(`/consumers/group-${topic}/offsets/${topic}/0`, '0');
      await using tooSmall = await soleMemberOf(topic, { ...small, 'fetch.max.bytes': 20_000 });
      const read = readOn(tooSmall);
      // Since 0.10.1 a broker always returns at least one message (or set).
      const failures = isOld ? 1 : 0;
      await untilErrors(read, failures);
      const tooLarge = {
        code: 'MESSAGE_TOO_LARGE',
        context: { topic, partition: 0, offset: 0, nextOffset: 20 },
      };
      expect(read.errors).toMatchObject([tooLarge].slice(0, failures));
      for (const { context } of read.errors) {
        await tooSmall.connector.seek({ topic, partition: 0, nextOffset: context.nextOffset ?? -1 });
      }
      const expected = range(isOld ? 20 : 0, 30);
      await untilRead(read, 0, expected);
      await tooSmall.stop();
      expect(offsetsIn(read.messages, 0)).toEqual(expected);
    });
  });

  if (isOld) {
    it('a corrupt message inside a gzip set causes MESSAGE_CORRUPT after those before it are delivered, and a seek continues within the set', async () => {
      const topic = await newTopic();
      const messages = VALUES.map(({ value }, n) => ({ value, wrongChecksum: n === 5 }));
      await producer.send(topic, 0, VALUES.slice(0, 2));
      // This broker checks only the outer checksum.
      await producer.sendRaw(topic, 0, craftedWrapper(GZIP, messages));
      await using member = await soleMemberOf(topic);
      const read = readOn(member);
      await untilErrors(read, 1);
      const [error] = read.errors;
      expect(error).toMatchObject({
        code: 'MESSAGE_CORRUPT',
        context: { topic, partition: 0, offset: 7, nextOffset: 8 },
      });
      expect(offsetsIn(read.messages, 0)).toEqual(range(0, 7));
      await member.connector.seek({ topic, partition: 0, nextOffset: 8 });
      await untilRead(read, 0, range(0, 11));
      await member.stop();
      expect(offsetsIn(read.messages, 0)).toEqual([...range(0, 7), ...range(8, 12)]);
      await expect(stored(topic)).resolves.toBe('12');
    });

    it('a message produced with a wrong checksum is rejected by the broker', async () => {
      const topic = await newTopic();
      const wrong = craftedSet([{ offset: 0, value: 'wrong', wrongChecksum: true }]);
      await expect(producer.sendRaw(topic, 0, wrong)).rejects.toThrow('error 2');
    });
  } else {
    it('a record batch with a wrong checksum causes MESSAGE_CORRUPT as a whole, even when read from its middle, and a seek skips it', async () => {
      const topic = await newTopic();
      await producer.send(topic, 0, VALUES, { magic: 1 });
      await producer.send(topic, 0, VALUES.slice(0, 2), { magic: 1 });
      tap.tamper = (response) => flipped(response, 'to-be-damaged');
      await using member = await soleMemberOf(topic);
      const read = readOn(member);
      await untilErrors(read, 1);
      await member.connector.seek({ topic, partition: 0, nextOffset: 8 });
      await untilErrors(read, 2);
      expect(read.errors).toMatchObject([
        { code: 'MESSAGE_CORRUPT', context: { topic, partition: 0, offset: 0, nextOffset: 10 } },
        { code: 'MESSAGE_CORRUPT', context: { topic, partition: 0, offset: 8, nextOffset: 10 } },
      ]);
      expect(read.messages).toEqual([]);
      await member.connector.seek({ topic, partition: 0, nextOffset: 10 });
      await untilRead(read, 0, [10, 11]);
      await member.stop();
      expect(offsetsIn(read.messages, 0)).toEqual([10, 11]);
      await expect(stored(topic)).resolves.toBe('12');
    });

    it.each(['gzip', 'snappy', 'lz4', 'zstd'])(
      'a topic that the broker compresses with %s is delivered',
      async (codec) => {
        const topic = await newTopic({ config: { 'compression.type': codec } });
        await producer.send(topic, 0, VALUES, { magic: 1 });
        await using member = await soleMemberOf(topic);
        const read = readOn(member);
        await untilRead(read, 0, range(0, 10));
        await member.stop();
        expect(read.messages.map(({ value }) => String(value))).toEqual(VALUES.map(({ value }) => value));
        expect(read.errors).toEqual([]);
      },
    );
  }
});
