// The recipes of the guide that rely on the timestamps of messages. The runner repeats them on a real broker.
import { openDeadLetters } from '../../../examples/deadLetters';
import { ZookeeperConsumerConnector, type Message } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { cluster, useCluster } from '../../support/cluster/useCluster';
import { blocksOf, run } from '../../support/pageCode';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';

useCluster({ kafka: '3.9.1' });

const brokers = (): string[] => cluster.brokers.map(({ host, port }) => `${host}:${port}`);

it('a retry topic gives a failed message a second attempt after the delay, and then sends it to the dead letters', async () => {
  const delayMs = 1_000;
  for (const topic of ['orders', 'orders.retry', 'orders.dead']) await cluster.createTopic(topic);
  const attempts: string[] = [];
  const agesMs: number[] = [];
  const store = ({ topic, value, timestamp }: Message): void => {
    attempts.push(`${topic} ${String(value)}`);
    if (topic === 'orders.retry') agesMs.push(Date.now() - Number(timestamp));
    if (String(value) === 'bad' || attempts.length === 1) throw new Error(`failed in ${topic}`);
  };
  const settings = { 'bootstrap.servers': brokers(), 'auto.offset.reset': 'earliest' } as const;
  await using connector = new ZookeeperConsumerConnector(
    { ...settings, 'group.membership': 'coordinator', 'group.id': 'g' },
    { logger: null },
  );
  await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const timestamp = Date.now() - 60_000;
  const messages = ['flaky', 'good', 'bad'].map((value) => ({ value, timestamp }));
  await producer.send('orders', 0, messages);
  const code = blocksOf('guide/recipes.md', 'Retry topics')
    .join('')
    .replace(/^import .*/, '')
    .replace(/\['kafka1.*?\]/, JSON.stringify(brokers()))
    .replace('60_000', String(delayMs));
  const running = run(code, { connector, store, openDeadLetters });
  await Promise.race([
    running,
    waitFor(() => producer.offset('orders.dead', 0), { description: 'the dead letter' }),
  ]);
  await Promise.all([connector.shutdown(), running]);
  expect(attempts.sort()).toEqual([
    'orders bad',
    'orders flaky',
    'orders good',
    'orders.retry bad',
    'orders.retry flaky',
  ]);
  expect(Math.min(...agesMs)).toBeGreaterThanOrEqual(delayMs);

  await using reader = new ZookeeperConsumerConnector(
    { ...settings, 'group.membership': 'none' },
    { logger: null },
  );
  const stream = (await reader.createMessageStreams({ 'orders.dead': 1 })).get('orders.dead')?.[0];
  const dead: string[][] = [];
  await stream?.forEach(
    ({ headers }) => dead.push(headers.map(({ key, value }) => `${key}=${String(value)}`)),
    { until: 'end' },
  );
  expect(dead).toEqual([
    [
      'dead.source=orders/0@2',
      `dead.timestamp=${timestamp}`,
      'dead.topic=orders.dead',
      'dead.error=Error: failed in orders.retry',
    ],
  ]);
});

it('a period is read from partitions that go on after it, end in it, have nothing in it, or are empty', async () => {
  const times = [['07:59', '08:00', '09:59', '10:00'], ['07:00', '09:00'], ['07:00', '11:00'], []];
  await cluster.createTopic('history', { partitions: times.length, config: { 'retention.ms': '-1' } });
  await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  for (const [partition, values] of times.entries()) {
    const messages = values.map((value) => ({ value, timestamp: Date.parse(`2024-05-01T${value}Z`) }));
    if (messages.length > 0) await producer.send('history', partition, messages);
  }
  const read: string[] = [];
  const code = blocksOf('guide/committing.md', 'Read a period').join('');
  await run(code.replace(/^import .*/, '').replaceAll('orders', 'history'), {
    GroupAdmin,
    ZookeeperConsumerConnector,
    settings: { 'bootstrap.servers': brokers(), 'group.membership': 'none' },
    store: ({ value }: Message) => read.push(String(value)),
  });
  expect(read.sort()).toEqual(['08:00', '09:00', '09:59']);
});
