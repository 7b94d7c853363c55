import { once } from 'node:events';

import { decoders, ZookeeperConsumerConnector, type ConnectorSettings } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { range } from '../../support/members/readOn';

describe.each(['zookeeper', 'coordinator', 'none'] as const)('with group.membership=%s', (membership) => {
  it('a shutdown commits the messages marked as processed in an unfinished batch, and the next member gets the rest in one batch', async () => {
    await using cluster = await startCluster({ topics: { t: 1 } });
    // Each chunk has only a few of them.
    for (const n of range(0, 30)) cluster.produce('t', [String(n)]);
    const settings: ConnectorSettings = {
      ...(membership === 'zookeeper'
        ? { 'zookeeper.connect': cluster.zookeeperConnect }
        : { 'group.membership': membership, 'bootstrap.servers': cluster.bootstrapServers }),
      'group.id': 'g',
      'auto.offset.reset': 'smallest',
      'fetch.message.max.bytes': 200,
    };
    const valueDecoder = decoders.awaited((bytes) => Promise.resolve(Number(bytes.toString())));

    await using first = new ZookeeperConsumerConnector(settings);
    const [stream] = (await first.createMessageStreams({ t: 1 })).get('t') ?? [];
    const sizes: number[] = [];
    await stream?.forEachBatch(
      async ({ messages }, { markProcessed, draining }) => {
        sizes.push(messages.length);
        const drained = once(draining, 'abort');
        void first.shutdown();
        await drained;
        messages.slice(0, 3).forEach(markProcessed);
      },
      { minMessages: 20, maxMessages: 20, maxWaitMs: 3_600_000 },
    );
    await first.closed;
    expect(sizes).toEqual([20]);

    await using second = new ZookeeperConsumerConnector(settings);
    const [next] = (await second.createMessageStreams({ t: 1 }, { valueDecoder })).get('t') ?? [];
    const batches: (number | null)[][] = [];
    for await (const { messages } of next?.batches({ minMessages: 50, maxWaitMs: 3_600_000, until: 'end' }) ??
      [])
      batches.push(messages.map(({ value }) => value));
    expect(batches).toEqual([range(3, 30)]);
  });
});
