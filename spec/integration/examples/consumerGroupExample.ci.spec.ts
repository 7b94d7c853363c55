import { startCluster } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { cluster, producer, useCluster } from '../../support/cluster/useCluster';
import { addressOf } from '../../support/group/everyKind';
import { Producer } from '../../support/produce/Producer';
import {
  join,
  killAll,
  leftBehind,
  LONG_SESSION,
  start,
  stopped,
  storedOffset,
  until,
} from '../support/examplePrograms';

afterEach(killAll);

describe.each([
  { kafka: '0.8.2.2', magic: 0 },
  { kafka: '3.9.1', magic: 1 },
] as const)('ConsumerGroupExample on Kafka $kafka', ({ kafka, magic }) => {
  useCluster({ kafka, zookeeperProperties: { maxSessionTimeout: '60000' } });

  it('two members share a topic, print their partitions and messages, and leave the group cleanly', async () => {
    await cluster.createTopic('shared', { partitions: 4 });
    const classic = [cluster.zookeeperConnect, 'of-shared', 'shared', '1'];
    const a = start('ConsumerGroupExample.ts', ...classic, '--consumer-id', 'a', ...LONG_SESSION);
    const owns = (thread: string, ...partitions: number[]): string => {
      return `  of-shared_${thread} owns ${partitions.map((p) => `shared/${p}`).join(' ')}`;
    };
    const gets = (thread: string, partition: number): string[] => {
      return ['one', 'two'].map((value, offset) => {
        return `of-shared_${thread}  shared/${partition}  offset ${offset}  key null  value "${value}"`;
      });
    };

    await until('all partitions for a', () => a.stderr.includes(owns('a-0', 0, 1, 2, 3)));
    const b = join('ConsumerGroupExample.ts', 'shared', '--threads', '2', '--consumer-id', 'b');
    await until('partitions for each thread', () => {
      const lines = [...a.stderr, ...b.stderr];
      return [owns('a-0', 0, 1), owns('b-0', 2), owns('b-1', 3)].every((line) => lines.includes(line));
    });
    for (const partition of [0, 1, 2, 3])
      await producer.send('shared', partition, [{ value: 'one' }, { value: 'two' }], { magic });
    await until('all messages', () => a.stdout.length + b.stdout.length === 8);
    expect([...a.stdout].sort()).toEqual([...gets('a-0', 0), ...gets('a-0', 1)]);
    expect([...b.stdout].sort()).toEqual([...gets('b-0', 2), ...gets('b-1', 3)]);

    await expect(stopped(b, 'SIGTERM')).resolves.toBe(0);
    await until('all partitions for a again', () => {
      return a.stderr.findLast((line) => line.includes(' owns ')) === owns('a-0', 0, 1, 2, 3);
    });
    await expect(stopped(a, 'SIGINT')).resolves.toBe(0);
    expect([a.stderr.at(-1), b.stderr.at(-1)]).toEqual(Array(2).fill('committed and left the group'));
    await expect(leftBehind('shared')).resolves.toEqual([]);
    const offsets = [0, 1, 2, 3].map((partition) => storedOffset('shared', partition));
    await expect(Promise.all(offsets)).resolves.toEqual(['2', '2', '2', '2']);
  });
});

describe('ConsumerGroupExample without optional arguments reads the existing messages without a warning', () => {
  const PROGRESS = /^(rebalance \(|rebalanced in | {2}new_\S+ owns )/;
  const FLAWLESS = { code: 0, messages: 50, distinct: 50, log: ['committed and left the group'] };

  async function readBacklog(brokers: Brokers, magic: 0 | 2, ...address: string[]): Promise<unknown> {
    await brokers.createTopic('backlog', { partitions: 2 });
    const writer = new Producer({ brokers: brokers.brokers, magic });
    const values = Array.from({ length: 25 }, (_, n) => ({ value: String(n) }));
    const sent = [0, 1].map((partition) => writer.send('backlog', partition, values));
    await Promise.all(sent).finally(() => writer.close());

    const example = start('ConsumerGroupExample.ts', ...address, '--group', 'new', '--topic', 'backlog');
    await until('all messages', () => example.stdout.length >= 50);
    const code = await stopped(example, 'SIGINT');
    const { stdout, stderr } = example;
    const log = stderr.filter((line) => !PROGRESS.test(line));
    return { code, messages: stdout.length, distinct: new Set(stdout).size, log };
  }

  it.each(['0.8.2.2', '0.9.0.1'])('on Kafka %s', async (kafka) => {
    // The server lengthens the default session, which could expire on a busy machine.
    const zookeeperProperties = { minSessionTimeout: '60000', maxSessionTimeout: '60000' };
    await using servers = await startCluster({ on: 'both', kafka, zookeeperProperties });
    expect(await readBacklog(servers, 0, '--zookeeper', servers.zookeeperConnect)).toEqual(FLAWLESS);
  });

  it('on Kafka 4.0.0', async () => {
    await using servers = await startCluster({ on: 'both', kafka: '4.0.0', kraft: true });
    const address = addressOf(servers)['bootstrap.servers'];
    expect(await readBacklog(servers, 2, '--bootstrap-server', address)).toEqual(FLAWLESS);
  });
});
