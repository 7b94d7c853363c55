import { Readable } from 'node:stream';

import { usesZookeeper } from '../support/cluster/kafkaJars';
import { startCluster } from '../support/cluster/startCluster';
import type { BasicCluster } from '../support/cluster/TestCluster';
import { AdminGroup, HOUR_MS } from '../support/group/AdminGroup';
import { JvmProducer } from '../support/jvm/JvmProducer';
import { withKeywords } from '../support/keywords';
import { range } from '../support/members/readOn';
import { Producer } from '../support/produce/Producer';
import { waitFor } from '../support/waitFor';
import { columnsOf, containing, zkconsumer } from '../support/zkconsumer';

// Real brokers: embedded ones have neither transactions nor compaction.

const LIMIT_MS = 90_000;

describe.each(['3.9.1', '4.4.0'])('a reset by time on Kafka %s', (kafka) => {
  let cluster: BasicCluster;
  let servers: string;
  let producer: Producer;

  beforeAll(async () => {
    const brokerProperties = {
      'log.cleaner.enable': 'true',
      'log.cleaner.backoff.ms': '1000',
      'log.cleaner.dedupe.buffer.size': '4000000',
    };
    cluster = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), kafka, brokerProperties });
    servers = cluster.brokers.map(({ host, port }) => `${host}:${port}`).join();
    producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  });

  afterAll(async () => {
    producer.close();
    await cluster.stop();
  });

  /** Puts a group at `offset`, and resets it to `timeMs`. Returns where it is then, and what the command has said. */
  async function resetFrom(
    topic: string,
    offset: number,
    timeMs: number,
    options = '',
  ): Promise<[number, string]> {
    const group = `-b ${servers} --offsets-storage kafka -G ${topic}`;
    await zkconsumer(`reset-offsets ${group} -t ${topic} --to-offset ${offset} --execute`);
    const { stderr } = await zkconsumer(
      `reset-offsets ${group} -t ${topic} --to-datetime ${new Date(timeMs).toISOString()} --execute${options}`,
    );
    return [Number(columnsOf(await zkconsumer(`describe ${group}`), 'CURRENT-OFFSET')), stderr];
  }

  it('passes markers and aborted messages, but neither committed messages nor those of an open transaction', async () => {
    await cluster.createTopic('paid');
    await using writer = await JvmProducer.start({
      kafka,
      brokers: cluster.brokers,
      transactionalId: 'writer',
    });
    const old = { value: 'old' };
    const untilEnd = (end: number): Promise<unknown> =>
      waitFor(async () => (await producer.offset('paid', 0)) === end, {
        timeoutMs: LIMIT_MS,
        description: 'a marker',
      });
    await writer.begin();
    await writer.send('paid', 0, [old, old]); // 0, 1
    await writer.commit(); // 2
    await untilEnd(3);
    await writer.begin();
    await writer.send('paid', 0, [old]); // 3
    expect(await resetFrom('paid', 2, Date.now() + 1)).toEqual([2, containing('would skip')]);
    await writer.abort(); // 4
    await untilEnd(5);
    // A marker's timestamp is the time at which the broker wrote it.
    const timeMs = Date.now() + 1;
    await producer.send('paid', 0, [{ value: 'new', timestamp: timeMs }]); // 5

    expect(await resetFrom('paid', 1, timeMs)).toEqual([1, containing('would skip')]);
    expect(await resetFrom('paid', 2, timeMs)).toEqual([5, containing('skip 0 unread messages')]);
    expect(await resetFrom('paid', 1, timeMs, ' --skip-unread')).toEqual([5, containing('Wrote 1 offset')]);
  });

  it('passes the gaps of compaction, but not the messages that are left', async () => {
    const config = {
      'cleanup.policy': 'compact',
      'segment.bytes': '1048576',
      'min.cleanable.dirty.ratio': '0.01',
    };
    await cluster.createTopic('prices', { config });
    // Each word is a segment of ten messages. The new ones replace the old ones at the offsets 10 to 19.
    for (const [word, ageMs] of [
      ['kept', 2 * HOUR_MS],
      ['replaced', 2 * HOUR_MS],
      ['replaced', 0],
      ['active', 0],
    ] as const) {
      const message = { value: 'x'.repeat(70_000), timestamp: Date.now() - ageMs };
      await producer.send(
        'prices',
        0,
        range(0, 10).map((n) => ({ key: `${word}${n}`, ...message })),
      );
    }
    await waitFor(
      async () => (await zkconsumer(`consume -b ${servers} -t prices -o 10 -c 1 -f %o`)).stdout === '20',
      { timeoutMs: LIMIT_MS, description: 'the compaction' },
    );

    const timeMs = Date.now() - HOUR_MS;
    expect(await resetFrom('prices', 9, timeMs)).toEqual([9, containing('would skip')]);
    expect(await resetFrom('prices', 10, timeMs)).toEqual([20, containing('skip 0 unread messages')]);
  });
});

it('rewinds, copies and deletes a ZooKeeper group on Kafka 3.9.1 without skipping a message', async () => {
  await using cluster = await startCluster({ on: 'real', kafka: '3.9.1' });
  await using group = await AdminGroup.on(cluster);
  const { topic } = group;
  await group.commit([2, 10, 9]);
  expect(await group.run('reset-offsets --all-topics --by-duration 3h30m --execute')).toMatchObject({
    code: 2,
    stderr: withKeywords(`5 unread messages in ${topic}/0 … --topic ${topic}:1,2`),
  });
  await group.run(`reset-offsets --topic ${topic}:1,2 --by-duration 3h30m --execute`);
  expect(await group.offsets()).toEqual([2, 7, 7]);

  await cluster.deleteTopic(topic);
  await cluster.createTopic(topic, { partitions: 3 });
  await using producer = new Producer({ brokers: cluster.brokers });
  for (const partition of group.partitions)
    await producer.send(
      topic,
      partition,
      range(0, 8).map(() => ({ value: 'new' })),
    );
  const copy = async (options: string): Promise<unknown> => {
    const stdin = Readable.from([Buffer.from((await group.run('export-offsets')).stdout)]);
    const line = `import-offsets ${group.address} -G ${group.name} --offsets-storage kafka --from-file -${options}`;
    return zkconsumer(line, { stdin });
  };
  expect(await copy(' --execute')).toMatchObject({ code: 2, stderr: containing('created again') });
  await group.run(`reset-offsets --topic ${topic} --to-earliest --execute`);
  expect(await copy('')).toMatchObject({ code: 2, stderr: containing('Give --execute') });
  expect(await copy(' --dry-run')).toMatchObject({ code: 0 });
  expect(await group.offsets('kafka')).toEqual([-1, -1, -1]);
  expect(await copy(' --execute')).toMatchObject({ code: 0 });
  expect(await group.offsets('kafka')).toEqual([0, 0, 0]);

  const deletion = 'delete-group --offsets-storage zookeeper';
  expect(await group.run(deletion)).toMatchObject({ code: 2 });
  expect(await group.run(`${deletion} --dry-run`)).toMatchObject({ code: 0 });
  expect(await group.offsets()).toEqual([0, 0, 0]);
  expect(await group.run(`${deletion} --execute`)).toMatchObject({ code: 0 });
  expect([await group.offsets(), await group.offsets('kafka')]).toEqual([
    [-1, -1, -1],
    [0, 0, 0],
  ]);
});
