// The listener of "Into PostgreSQL" in docs/guide/exactly-once.md. The page's other code runs in spec/real.
import { ZookeeperConsumerConnector } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { blocksOf, run } from '../../support/pageCode';

it('the listener starts at the stored position, or at the oldest message, whatever the group has committed', async () => {
  await using cluster = await startCluster({ kafka: '4', topics: { orders: 2 } });
  cluster.produce(
    'orders',
    [0, 1].flatMap((partition) =>
      ['a', 'b', 'c'].map((text) => ({ partition, value: `${text}${partition}` })),
    ),
  );

  async function readToEnd(): Promise<string[]> {
    await using connector = new ZookeeperConsumerConnector(
      {
        'group.membership': 'coordinator',
        'group.id': 'billing',
        'bootstrap.servers': cluster.bootstrapServers,
      },
      { logger: null },
    );
    const storedPosition = (partition: number): number | undefined => (partition === 0 ? 2 : undefined);
    await run(blocksOf('guide/exactly-once.md', 'Into PostgreSQL').join(''), { connector, storedPosition });
    const streams = await connector.createMessageStreams({ orders: 1 });
    const values: string[] = [];
    await streams.get('orders')?.[0]?.forEach(({ value }) => values.push(String(value)), { until: 'end' });
    await connector.commitOffsets();
    return values.sort();
  }

  expect(await readToEnd()).toEqual(['a1', 'b1', 'c0', 'c1']);
  expect(await readToEnd()).toEqual(['a1', 'b1', 'c0', 'c1']);
});
