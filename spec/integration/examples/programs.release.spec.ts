import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';

import { ExampleProcess } from '../../../examples/demo/ExampleProcess';
import { freePorts } from '../../support/cluster/freePorts';
import { startCluster } from '../../support/cluster/startCluster';
import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { precompile } from '../../support/precompile';
import type { ProducedMessage } from '../../support/produce/Producer';
import {
  ended,
  join,
  killAll,
  leftBehind,
  LONG_SESSION,
  running,
  start,
  stopped,
  storedOffset,
  until,
} from '../support/examplePrograms';

const EXAMPLES = ['ConsumerGroupExample.ts', 'batches.ts', 'poisonMessages.ts', 'topicFilter.ts'];
const OPTIONS = ['--zookeeper', '--bootstrap-server', '--group', '--topic', '--threads', '--consumer-id'];

const values = (...texts: string[]): ProducedMessage[] => texts.map((value) => ({ value }));

precompile('lib');

afterEach(killAll);

describe.each(EXAMPLES)('the command line of %s', (file) => {
  it('explains every option with --help', async () => {
    const example = start(file, '--help');
    await expect(ended(example)).resolves.toBe(0);
    const text = example.stdout.join('\n');
    for (const option of [...OPTIONS, '--property', '--help']) expect(text).toContain(`  ${option} `);
    expect(text).toContain(`tsx examples/${file} CONNECT GROUP TOPIC THREADS`);
    expect(text.includes('  --worker-threads ')).toBe(file === 'ConsumerGroupExample.ts');
    expect(example.stderr).toEqual([]);
  });
});

describe('wrong arguments', () => {
  const named = ['--zookeeper', 'localhost:2181', '--group', 'g', '--topic', 't'];

  it.each([
    { fault: 'no arguments', args: [], says: '--zookeeper or --bootstrap-server is missing' },
    { fault: 'no group', args: ['--zookeeper', 'localhost:2181'], says: '--group is missing' },
    { fault: 'no topic', args: named.slice(0, 4), says: '--topic is missing' },
    { fault: 'a thread count that is not a number', args: [...named, '--threads', 'two'], says: 'not "two"' },
    {
      fault: 'zero threads',
      args: [...named, '--threads', '0'],
      says: '--threads must be a whole number from 1',
    },
    { fault: 'a property without value', args: [...named, '--property', 'x'], says: 'KEY=VALUE, not "x"' },
    { fault: 'an unknown option', args: [...named, '--topics', 't'], says: "Unknown option '--topics'" },
    {
      fault: 'too few positional arguments',
      args: ['localhost:2181', 'g', 't'],
      says: 'CONNECT GROUP TOPIC',
    },
    {
      fault: 'options and positional arguments together',
      args: [...named, 'localhost:2181', 'g', 't', '1'],
      says: 'CONNECT GROUP TOPIC',
    },
  ])('end with exit code 2 and an explanation on stderr: $fault', async ({ args, says }) => {
    const example = start('ConsumerGroupExample.ts', ...args);
    await expect(ended(example)).resolves.toBe(2);
    expect(example.stderr).toEqual([expect.stringContaining(says), '--help explains the arguments.']);
    expect(example.stdout).toEqual([]);
  });
});

describe('--worker-threads', () => {
  it('gives ConsumerGroupExample a thread for each stream, which prints the same lines', async () => {
    await using kafka = await startCluster({ topics: { t: 2 } });
    kafka.produce('t', [
      { partition: 0, key: 'k', value: 'one' },
      { partition: 1, value: 'two' },
    ]);
    const options = ['--worker-threads', '--consumer-id', 'm'];
    const args = [kafka.zookeeperConnect, 'g', 't', '2', ...options, ...LONG_SESSION];
    const example = new ExampleProcess('ConsumerGroupExample.ts', args, { NODE_DEBUG: 'worker' });
    running.push(example);
    await until('both messages', () => example.stdout.length === 2);
    await expect(stopped(example, 'SIGINT')).resolves.toBe(0);
    expect([...example.stdout].sort()).toEqual([
      'g_m-0  t/0  offset 0  key "k"  value "one"',
      'g_m-1  t/1  offset 0  key null  value "two"',
    ]);
    expect(example.stderr).toContainEqual(expect.stringContaining('threadMain'));
    expect(example.stderr).toContain('committed and left the group');
    const offsets = kafka.znodes('/consumers');
    expect([0, 1].map((n) => offsets.get(`/consumers/g/offsets/t/${n}`))).toEqual(['1', '1']);
  });

  it('is refused by the examples that would ignore it', async () => {
    const example = start('batches.ts', 'localhost:2181', 'g', 't', '1', '--worker-threads');
    await expect(ended(example)).resolves.toBe(2);
    expect(example.stderr[0]).toBe('--worker-threads is an option of ConsumerGroupExample.ts only');
  });
});

/** The example's own output, without the warnings and errors that the connector logs. */
function withoutLog(stderr: readonly string[]): string[] {
  return stderr.filter((line) => !line.startsWith('[zookeeper-consumer-connector]'));
}

describe('errors of the connector', () => {
  it.each(EXAMPLES)('make %s print the error code and exit with code 1', async (file) => {
    const [port] = await freePorts(1);
    const limit = 'zookeeper.connection.timeout.ms=1000';
    const example = start(file, `127.0.0.1:${String(port)}/kafka`, 'g', 't', '1', '--property', limit);
    await expect(ended(example)).resolves.toBe(1);
    expect(example.stderr).toEqual([expect.stringMatching(/^ZOOKEEPER_UNREACHABLE: ./)]);
  });

  it.each(EXAMPLES)('do not occur when %s is stopped while it connects', async (file) => {
    const silent = createServer();
    silent.listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const connected = once(silent, 'connection') as Promise<[Socket]>;
    const { port } = silent.address() as AddressInfo;
    const example = start(file, `127.0.0.1:${port}/kafka`, 'g', 't', '1', ...LONG_SESSION);
    const [socket] = await connected;
    await expect(stopped(example, 'SIGINT')).resolves.toBe(0);
    expect(example.stderr).toEqual([expect.stringMatching(/left the group$/)]);
    socket.destroy();
    silent.close();
  });

  it('name the invalid setting', async () => {
    const wrong = ['--property', 'auto.commit.interval.ms=soon'];
    const example = start('ConsumerGroupExample.ts', 'localhost:2181', 'g', 't', '1', ...wrong);
    await expect(ended(example)).resolves.toBe(1);
    expect(example.stderr.join('\n')).toMatch(/^CONFIG_INVALID: .*auto\.commit\.interval\.ms.*"soon"/s);
  });
});

describe('--bootstrap-server', () => {
  const named = ['--group', 'g', '--topic', 't'];

  it.each([...EXAMPLES, 'kubernetes.ts'])(
    'lets %s read and commit on Kafka 4, without ZooKeeper',
    async (file) => {
      await using kafka = await startCluster({ kafka: '4', topics: { t: 1 } });
      kafka.produce('t', ['"hello"']);
      const longSession = ['--property', 'session.timeout.ms=60000'];
      const example = start(file, '--bootstrap-server', kafka.bootstrapServers, ...named, ...longSession);
      await until('the message', () => example.stdout.some((line) => line.includes('t/0')));
      expect(kafka.describeGroup('g').members).toHaveLength(1);
      await expect(stopped(example, 'SIGINT')).resolves.toBe(0);
      expect(withoutLog(example.stderr)).toEqual(example.stderr);
      expect(kafka.committedOffsets('g').get('t')?.get(0)?.offset).toBe(1);
      expect(kafka.describeGroup('g').members).toEqual([]);
    },
  );

  it('keeps the group in ZooKeeper if --zookeeper is given too', async () => {
    await using kafka = await startCluster({ kafka: '3.9', topics: { t: 1 } });
    kafka.produce('t', ['hello']);
    const servers = ['--zookeeper', kafka.zookeeperConnect, '--bootstrap-server', kafka.bootstrapServers];
    const example = start('ConsumerGroupExample.ts', ...servers, ...named, ...LONG_SESSION);
    await until('the message', () => example.stdout.length === 1);
    await expect(stopped(example, 'SIGINT')).resolves.toBe(0);
    expect(kafka.znodes('/consumers').get('/consumers/g/offsets/t/0')).toBe('1');
  });
});

describe.each([
  {
    kafka: '0.8.2.2',
    magic: 0 as const,
    tooLarge: ['skipped everything before offset 2 of large/0: MESSAGE_TOO_LARGE'],
  },
  // These brokers always send at least one message, however large.
  { kafka: '3.9.1', magic: 1 as const, tooLarge: [] },
])('with a cluster of Kafka $kafka', ({ kafka, magic, tooLarge }) => {
  useCluster({ kafka, zookeeperProperties: { maxSessionTimeout: '60000' } });

  const send = (topic: string, partition: number, ...texts: string[]): Promise<number> => {
    return producer.send(topic, partition, values(...texts), { magic });
  };

  it('the batches example commits exactly what it prints', async () => {
    await cluster.createTopic('batched', { partitions: 2 });
    await send('batched', 0, ...Array.from({ length: 250 }, (_, n) => String(n)));
    await send('batched', 1, 'only');
    const example = join('batches.ts', 'batched', '--threads', '2', '--consumer-id', 'm');
    const says = (partition: number, text: string): string => {
      return `of-batched_m-${partition}  batched/${partition}  ${text}`;
    };
    await until('the last batches', () => {
      return [says(0, 'committed 250'), says(1, 'committed 1')].every((line) =>
        example.stdout.includes(line),
      );
    });
    await expect(storedOffset('batched', 0)).resolves.toBe('250');
    await expect(storedOffset('batched', 1)).resolves.toBe('1');
    expect(example.stdout.filter((line) => line.includes('batched/0'))).toEqual([
      ...[says(0, '100 messages'), says(0, 'committed 100')],
      ...[says(0, '100 messages'), says(0, 'committed 200')],
      ...[says(0, '50 messages'), says(0, 'committed 250')],
    ]);
    await expect(stopped(example, 'SIGINT')).resolves.toBe(0);
    expect(example.stderr).toEqual(['left the group']);
    await expect(leftBehind('batched')).resolves.toEqual([]);
  });

  it('the topic filter example reads topics that are created later, and prints the owned partitions', async () => {
    await cluster.createTopic('filtered.a', { partitions: 2 });
    await send('filtered.a', 1, 'early');
    const named = ['--zookeeper', cluster.zookeeperConnect, '--group', 'filters', '--topic', 'filtered\\..*'];
    const more = ['--consumer-id', 'm', '--threads', '2'];
    const example = start('topicFilter.ts', ...named, ...more, ...LONG_SESSION);
    const prefix = 'filters_m';
    await until('the first message', () => example.stdout.length === 1);
    await cluster.createTopic('filtered.b', { partitions: 1 });
    await send('filtered.b', 0, 'late');
    await until('the message of the new topic', () => example.stdout.length === 2);
    expect(example.stdout).toEqual([
      `${prefix}-1  filtered.a/1  offset 0  value "early"`,
      `${prefix}-0  filtered.b/0  offset 0  value "late"`,
    ]);
    await expect(stopped(example, 'SIGINT')).resolves.toBe(0);
    expect(example.stderr).toContain('releases filtered.a/0,1');
    expect(example.stderr).toContain('owns 1 of 1 partitions of filtered.b');
    expect(example.stderr.at(-1)).toBe('left the group');
  });

  it('the poison message example skips bad messages and continues', async () => {
    await cluster.createTopic('poisoned', { partitions: 2 });
    await send('poisoned', 0, '{"n":1}', 'no JSON', '{"n":2}', '{');
    await send('poisoned', 1, '?', '{"n":3}');
    const example = join('poisonMessages.ts', 'poisoned', '--consumer-id', 'm');
    await until(
      'all messages and errors',
      () => example.stdout.length === 3 && withoutLog(example.stderr).length === 3,
    );
    const thread = 'of-poisoned_m-0  poisoned';
    expect([...example.stdout].sort()).toEqual([
      `${thread}/0  offset 0  {"n":1}`,
      `${thread}/0  offset 2  {"n":2}`,
      `${thread}/1  offset 1  {"n":3}`,
    ]);
    expect(withoutLog(example.stderr).sort()).toEqual([
      'skipped everything before offset 1 of poisoned/1: DECODE_FAILED',
      'skipped everything before offset 2 of poisoned/0: DECODE_FAILED',
      'skipped everything before offset 4 of poisoned/0: DECODE_FAILED',
    ]);
    await expect(stopped(example, 'SIGTERM')).resolves.toBe(0);
    await expect(storedOffset('poisoned', 0)).resolves.toBe('4');
    await expect(storedOffset('poisoned', 1)).resolves.toBe('2');
    await expect(leftBehind('poisoned')).resolves.toEqual([]);
  });

  it('the poison message example continues after a message that is larger than the fetch limits', async () => {
    await cluster.createTopic('large');
    await send('large', 0, '{"n":1}', JSON.stringify('x'.repeat(5000)), '{"n":2}');
    const limits = ['--property', 'fetch.message.max.bytes=1000', '--property', 'fetch.max.bytes=2000'];
    const example = join('poisonMessages.ts', 'large', '--consumer-id', 'm', ...limits);
    await until('the next message', () =>
      example.stdout.includes('of-large_m-0  large/0  offset 2  {"n":2}'),
    );
    await expect(stopped(example, 'SIGTERM')).resolves.toBe(0);
    expect(withoutLog(example.stderr)).toEqual([...tooLarge, 'left the group']);
    await expect(storedOffset('large', 0)).resolves.toBe('3');
  });
});
