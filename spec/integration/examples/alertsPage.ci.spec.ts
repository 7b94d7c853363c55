// The commands of docs/guide/alerts.md.
import { readFileSync } from 'node:fs';
import path from 'node:path';

import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { blocksOf } from '../../support/pageCode';
import { zkconsumer } from '../../support/zkconsumer';

const read = (page: string): string => readFileSync(path.join(__dirname, '../../../docs', page), 'utf8');

/** Runs the commands below a heading, and returns what each has printed. */
async function runSection(heading: string, group: TestGroup): Promise<string[]> {
  const zookeeper = group.membership === 'zookeeper' ? ` --zookeeper ${group.zookeeperConnect}` : '';
  const outputs: string[] = [];
  for (const line of blocksOf('guide/alerts.md', heading, 'sh').join('').trim().split('\n')) {
    expect(line).toMatch(/^npx zkconsumer \S+ -b kafka1:9092/);
    const command = line.replace('npx zkconsumer ', '').replace('kafka1:9092', group.bootstrapServers);
    const result = await zkconsumer(command + zookeeper);
    expect(result).toMatchObject({ code: 0 });
    outputs.push(result.stdout);
  }
  return outputs;
}

it('the page has a row for each alert rule', () => {
  const alerts = (read('reference/monitor-page.md') + read('reference/monitoring.md')).match(
    /(?<=- alert: )\w+/g,
  );
  expect(alerts).toContain('GroupStalled');
  expect(alerts?.filter((name) => !read('guide/alerts.md').includes(`\`${name}\``))).toEqual([]);
});

it.each(['zookeeper', 'coordinator'] as const)(
  'its commands skip only the stuck message, and save what retention has left (%s)',
  async (membership) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    const properties = { 'auto.offset.reset': 'largest' } as const;
    await using group = await TestGroup.on(cluster, {
      name: 'billing',
      membership,
      topics: { orders: 5 },
      properties,
    });
    const send = (partition: number, ...values: string[]): unknown =>
      cluster.produce(
        'orders',
        values.map((value) => ({ partition, value })),
      );
    send(4, ...Array<string>(204).fill('old'));
    const first = await group.join();
    await group.until('the start positions', () => first.eventsOf('offset:reset').length === 5);
    expect(await runSection('Find the cause', group)).toEqual([
      expect.stringMatching(/orders +4 .* 204 .*member0/),
      expect.stringContaining('member0'),
      expect.stringContaining('billing'),
    ]);
    await group.leave(first);
    send(4, 'stuck', 'next');
    send(0, 'deleted', 'left');
    cluster.deleteRecords('orders', 0, 1);

    const [printed = ''] = await runSection('Skip a stuck message', group);
    expect(JSON.parse(printed)).toMatchObject({ offset: 204, payload: 'stuck' });
    await runSection('Save what retention has left', group);

    const second = await group.join();
    await second.untilReceived(2);
    expect(second.messages.map(({ value }) => value).sort()).toEqual(['left', 'next']);
    expect(second.eventsOf('offset:reset')).toEqual([]);
  },
);

it.each(['zookeeper', 'coordinator'] as const)(
  'its command prints the dead letters with their errors (%s)',
  async (membership) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { membership, topics: { 'orders.dead': 1 } });
    const headers = [{ key: 'dead.error', value: 'no database' }];
    cluster.produce('orders.dead', [{ partition: 0, value: 'failed', headers }]);

    const [printed = ''] = await runSection('Print the dead letters', group);

    expect(JSON.parse(printed)).toMatchObject({ payload: 'failed', headers: ['dead.error', 'no database'] });
  },
);
