import type { Message } from '../../lib';
import { GroupAdmin } from '../../lib/admin';
import type { JvmProducer } from '../support/jvm/JvmProducer';
import { OneBroker } from '../support/OneBroker';
import { offsetsIn, range } from '../support/members/readOn';
import { waitFor } from '../support/waitFor';
import { LONG_TIMEOUT } from '../support/zkconsumer';

// Real servers: the embedded brokers do not support transactions.

const UNCOMMITTED = { 'isolation.level': 'read_uncommitted' } as const;
const LIMIT_MS = 90_000;

function values(name: string, count: number): { value: string }[] {
  return range(0, count).map((n) => ({ value: `${name} ${n}` }));
}

function namesOf(messages: readonly Message[]): string[] {
  return messages.map(({ value }) => String(value));
}

describe.each(['0.11.0.3', '2.8.2', '3.9.1'])('transactions of Kafka %s', (kafka) => {
  let scene: OneBroker;
  let outside: JvmProducer;
  let first: JvmProducer;
  let second: JvmProducer;

  beforeAll(async () => {
    scene = await OneBroker.start(kafka);
    [outside, first, second] = await Promise.all([
      scene.producer(),
      scene.producer({ transactionalId: 'first' }),
      scene.producer({ transactionalId: 'second', codec: 'gzip' }),
    ]);
  });

  afterAll(() => scene[Symbol.asyncDispose]());

  it('are delivered by default only if committed, and all with read_uncommitted; markers are never delivered, and the lag reaches 0', async () => {
    const topic = await scene.newTopic();
    await outside.send(topic, 0, values('outside', 1)); // 0
    await first.begin();
    await first.send(topic, 0, values('aborted', 2)); // 1, 2
    await first.abort(); // 3
    await scene.untilEnd(topic, 4);
    await second.begin();
    await second.send(topic, 0, values('committed', 2)); // 4, 5
    await first.begin();
    await first.send(topic, 0, values('aborted, too', 1)); // 6
    await second.send(topic, 0, values('committed, too', 1)); // 7
    await second.commit(); // 8
    await scene.untilEnd(topic, 9);
    await first.abort(); // 9
    await scene.untilEnd(topic, 10);

    await using all = await scene.reader(topic, { group: 'all', properties: UNCOMMITTED });
    expect(offsetsIn(await all.untilRead(7), 0)).toEqual([0, 1, 2, 4, 5, 6, 7]);
    await all.untilAtEnd(10);
    await using committed = await scene.reader(topic);
    expect(namesOf(await committed.untilRead(4))).toEqual([
      'outside 0',
      'committed 0',
      'committed 1',
      'committed, too 0',
    ]);
    await committed.untilAtEnd(10);
    await committed.member.stop();
    expect(await scene.stored(topic)).toBe(10);
    expect([...all.read.errors, ...committed.read.errors]).toEqual([]);

    // The next member reads only the new message.
    await first.begin();
    await first.send(topic, 0, values('later', 1));
    await first.commit();
    await using next = await scene.reader(topic);
    expect(namesOf(await next.untilRead(1))).toEqual(['later 0']);
    await next.untilAtEnd(12);
  });

  it('count as waiting for a group while they are open, but not once they are aborted', async () => {
    const topic = await scene.newTopic();
    const admin = new GroupAdmin({ 'zookeeper.connect': scene.cluster.zookeeperConnect }, LONG_TIMEOUT);
    const age = async (): Promise<number | null> => (await admin.describeGroup(`group-${topic}`)).lagSeconds;
    await scene.store(topic, 0);
    await first.begin();
    await first.send(topic, 0, values('aborted', 2));
    expect(await age()).toBeGreaterThan(0);
    await first.abort();
    await waitFor(async () => (await age()) === 0, { description: 'nothing to wait' });
    await second.begin();
    await second.send(topic, 0, values('open', 1));
    expect(await age()).toBeGreaterThan(0);
    await second.commit();
    await scene.untilEnd(topic, 5);
    expect(await age()).toBeGreaterThan(0);
  });

  it('leave no lag behind manual commits, also if a marker is written after the commit', async () => {
    const topic = await scene.newTopic();
    await first.begin();
    await first.send(topic, 0, values('open', 2));
    await using reader = await scene.reader(topic, {
      properties: { ...UNCOMMITTED, 'auto.commit.enable': false },
    });
    await reader.untilRead(2);
    await reader.member.connector.commitOffsets([{ topic, partition: 0, nextOffset: 2 }]);
    expect(await scene.stored(topic)).toBe(2);
    await first.commit();
    await waitFor(async () => (await scene.stored(topic)) === 3, {
      timeoutMs: LIMIT_MS,
      description: 'the offset after the marker',
    });
  });

  it('hold up themselves and all later messages until they end, with one warning after 30 s', async () => {
    const topic = await scene.newTopic();
    await outside.send(topic, 0, values('before', 1));
    await first.begin();
    await first.send(topic, 0, values('open', 2));
    await outside.send(topic, 0, values('after', 1));
    await using all = await scene.reader(topic, { group: 'all', properties: UNCOMMITTED });
    await using committed = await scene.reader(topic);
    expect(namesOf(await all.untilRead(4))).toEqual(['before 0', 'open 0', 'open 1', 'after 0']);
    expect(namesOf(await committed.untilRead(1))).toEqual(['before 0']);
    const [position] = committed.member.connector.ownedPartitions();
    expect(position).toMatchObject({ nextOffset: 1, highWatermark: 4 });
    const { warnings } = committed.member.logged;
    await waitFor(() => warnings.length > 0, { timeoutMs: LIMIT_MS, description: 'the warning' });
    await first.commit();
    expect(namesOf(await committed.untilRead(4))).toEqual(['before 0', 'open 0', 'open 1', 'after 0']);
    await committed.untilAtEnd(5);
    await all.untilAtEnd(5);
    expect(warnings).toEqual([
      expect.stringContaining(`an open transaction has held up ${topic}/0 for 30 s`),
    ]);
    expect(all.member.logged.warnings).toEqual([]);
  });

  it('are never delivered with read_committed after an abort, over any number of fetches and from any start offset', async () => {
    const topic = await scene.newTopic();
    await first.begin();
    for (const n of range(0, 6)) {
      await first.send(topic, 0, values(`aborted ${n}`, 2)); // 3n, 3n + 1
      await outside.send(topic, 0, values(`outside ${n}`, 1)); // 3n + 2
    }
    await first.abort(); // 18
    await scene.untilEnd(topic, 19);
    await first.begin();
    await first.send(topic, 0, values('of the same producer', 1)); // 19
    await first.commit();
    await scene.untilEnd(topic, 21);
    const expected = [2, 5, 8, 11, 14, 17, 19];
    for (const start of [0, 1, 3, 4, 10, 16, 17, 18]) {
      const group = `from-${start}`;
      await scene.store(topic, start, group);
      // One batch per fetch.
      await using reader = await scene.reader(topic, {
        group,
        properties: { 'fetch.message.max.bytes': 1 },
      });
      const rest = expected.filter((offset) => offset >= start);
      expect(offsetsIn(await reader.untilRead(rest.length), 0)).toEqual(rest);
      await reader.untilAtEnd(21);
    }
  });

  it("keep a loop with until: 'end' waiting while they are open, but not at a marker", async () => {
    const topic = await scene.newTopic();
    await outside.send(topic, 0, values('before', 1));
    await first.begin();
    await first.send(topic, 0, values('open', 1));
    await second.begin();
    await second.send(topic, 0, values('aborted', 1));
    await second.abort();
    await scene.untilEnd(topic, 4);
    await using member = await scene.member(topic);
    const stream = member.stream();
    const seen: Message[] = [];
    const reading = stream.forEach((message) => seen.push(message), { until: 'end' });
    await waitFor(() => member.logged.warnings.length > 0, { description: 'the warning' });
    expect(namesOf(seen)).toEqual(['before 0']);
    await first.commit();
    await reading;
    expect(namesOf(seen)).toEqual(['before 0', 'open 0']);
    await scene.untilEnd(topic, 5);
    await waitFor(() => member.connector.ownedPartitions()[0]?.highWatermark === 5, {
      description: 'a fetch',
    });
    await stream.forEach((message) => seen.push(message), { until: 'end' });
    await stream.commitOffsets();
    expect([namesOf(seen), await scene.stored(topic)]).toEqual([['before 0', 'open 0'], 5]);
    expect(member.logged.warnings).toEqual([expect.stringMatching(/until.*open transaction/)]);
  });

  it('can be read by several members in turn, each from the last commit', async () => {
    const topic = await scene.newTopic();
    await second.begin();
    await second.send(topic, 0, values('committed', 4)); // 0 to 3
    await first.begin();
    await first.send(topic, 0, values('aborted', 4)); // 4 to 7
    await second.send(topic, 0, values('committed, too', 4)); // 8 to 11
    await second.commit(); // 12
    await scene.untilEnd(topic, 13);
    await first.abort(); // 13
    await scene.untilEnd(topic, 14);
    const got: number[] = [];
    for (const count of [2, 3, 3]) {
      await using member = await scene.member(topic);
      let taken = 0;
      for await (const { offset } of member.stream()) {
        got.push(offset);
        taken += 1;
        if (taken < count) continue;
        await member.stream().commitOffsets();
        break;
      }
    }
    expect(got).toEqual([0, 1, 2, 3, 8, 9, 10, 11]);
    // After the last message, but before the markers.
    expect(await scene.stored(topic)).toBe(12);
  });

  it('that are open at the first claim are read from their start with read_committed and `largest`', async () => {
    const topic = await scene.newTopic();
    await outside.send(topic, 0, values('before', 3));
    await first.begin();
    await first.send(topic, 0, values('open', 2)); // 3, 4
    const largest = { 'auto.offset.reset': 'largest' } as const;
    await using committed = await scene.reader(topic, { properties: largest });
    await using all = await scene.reader(topic, { group: 'all', properties: { ...UNCOMMITTED, ...largest } });
    const started = (): (number | undefined)[] =>
      [committed, all].map(({ member }) => member.eventsOf('offset:reset')[0]?.to);
    await waitFor(() => started().every((to) => to !== undefined), {
      timeoutMs: LIMIT_MS,
      description: 'the start positions of both',
    });
    expect(started()).toEqual([3, 5]);
    await first.commit(); // 5
    await scene.untilEnd(topic, 6);
    await outside.send(topic, 0, values('after', 1));
    expect(namesOf(await committed.untilRead(3))).toEqual(['open 0', 'open 1', 'after 0']);
    expect(namesOf(await all.untilRead(1))).toEqual(['after 0']);

    await first.begin();
    await first.send(topic, 0, values('open again', 1));
    await committed.member.connector.seek({ topic, partition: 0, nextOffset: 'largest' });
    expect(committed.member.connector.ownedPartitions()[0]?.nextOffset).toBe(7);
    await first.commit();
    await committed.untilRead(4);
    expect(offsetsIn(committed.read.messages, 0)).toEqual([3, 4, 6, 7]);
  });
});
