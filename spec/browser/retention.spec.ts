import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { startCluster } from '../support/cluster/startCluster';
import { LocalMember } from '../support/members/LocalMember';
import { Producer } from '../support/produce/Producer';
import { RunningMonitor } from '../support/RunningMonitor';
import { waitFor } from '../support/waitFor';
import { numbered } from './support/madeUpGroup';
import { cells, expectTexts, groupLinks, page, textsOf, usePage } from './support/usePage';

/* The page, the command, and a real broker that deletes messages by retention. */

usePage();

const RETENTION_CHECKS = { 'log.retention.check.interval.ms': '200', 'log.initial.task.delay.ms': '500' };
const SHORT_RETENTION = { 'segment.bytes': '2000', 'segment.index.bytes': '4096', 'retention.bytes': '6000' };
const BATCH = Array.from({ length: 5 }, () => ({ value: '.'.repeat(100) }));
const PAGE_SIZE = 25;

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(path.join(tmpdir(), 'monitor-'));
});
afterAll(() => rm(folder, { recursive: true }));

it('lists running groups in trouble and a crashed one first, however many groups are abandoned', async () => {
  await using cluster = await startCluster({
    on: 'real',
    kafka: '3.9.1',
    brokerProperties: RETENTION_CHECKS,
  });
  await using zookeeper = await cluster.zookeeper();
  await using producer = new Producer({ brokers: cluster.brokers, magic: 2 });
  const { zookeeperConnect } = cluster;
  const commitFirstOffset = async (group: string, topic: string): Promise<void> => {
    await zookeeper.mkdirp(`/consumers/${group}/offsets/${topic}/0`);
    await zookeeper.set(`/consumers/${group}/offsets/${topic}/0`, '0');
  };
  await cluster.createTopic('short', { config: SHORT_RETENTION });
  for (const topic of ['orders', 'quiet', 'old']) await cluster.createTopic(topic);
  const abandoned = numbered('abandoned', PAGE_SIZE + 1);
  for (const group of abandoned) await commitFirstOffset(group, 'short');
  await commitFirstOffset('crashed', 'orders');
  await commitFirstOffset('stuck', 'orders');
  await commitFirstOffset('healthy', 'quiet');
  await commitFirstOffset('retired', 'old');
  await cluster.deleteTopic('old');
  await waitFor(
    async () => {
      await producer.send('short', 0, BATCH);
      return (await producer.offset('short', 0, 'first')) > 0;
    },
    { description: 'retention' },
  );
  await using _stuck = await LocalMember.start({
    zookeeperConnect,
    group: 'stuck',
    topics: { orders: 1 },
    consume: false,
  });
  await using _healthy = await LocalMember.start({
    zookeeperConnect,
    group: 'healthy',
    topics: { quiet: 1 },
  });
  await producer.send('orders', 0, BATCH);

  const settings = path.join(folder, 'monitor.properties');
  await writeFile(settings, 'auto.commit.interval.ms=1000');
  await using monitor = await RunningMonitor.start(
    `--zookeeper ${zookeeperConnect} --interval 1 --command-config ${settings}`,
  );
  await page.goto(monitor.url);
  await page.getByText(`${abandoned.length} out of range`).waitFor();
  await waitFor(
    async () => {
      for (const topic of ['orders', 'short']) await producer.send(topic, 0, BATCH);
      return page.locator('.overview').getByText('1 stalled').isVisible();
    },
    { description: 'the stall', timeoutMs: 120_000, intervalMs: 1_000 },
  );

  await expectTexts(groupLinks(), [
    'stuck',
    'crashed',
    'healthy',
    ...Array<RegExp>(PAGE_SIZE - 3).fill(/^abandoned-/),
  ]);
  expect((await textsOf(cells('catch-up'))).slice(0, 3)).toEqual([
    expect.stringMatching(/^Stalled/),
    expect.stringMatching(/^Stopped \+/),
    'Caught up',
  ]);
  await page.getByRole('searchbox').fill('retired');
  await expectTexts(page.locator('.badge, .notice'), ['deleted topic']);
  expect((await monitor.request('/metrics')).body).toContain('\nzkconsumer_errors 0\n');

  await cluster.stopBroker(1);
  await expectTexts(page.locator('.freshness strong'), ['No cluster']);
});
