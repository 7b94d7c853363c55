import { offsetsOf } from '../../../lib/fetch/offsetSource';
import { builtInCodecs } from '../../../lib/kafka/compression/codecs';
import { clusterOf } from './support/parts';
import { ScriptedBroker } from './support/ScriptedBroker';

it('a search for messages fails only in the partitions that have no leader or are unknown', async () => {
  await using broker = await ScriptedBroker.start();
  for (const partition of [0, 1]) broker.produce('orders', partition, 'first', 'second');
  broker.leaderOf = (_, partition) => (partition === 0 ? broker : null);
  const cluster = clusterOf([broker]);
  const { signal } = new AbortController();
  await cluster.refresh('all', { signal });
  const { find } = offsetsOf(cluster, { isolationLevel: 'read_uncommitted', codecs: builtInCodecs, signal });
  const found = await Promise.all(
    [0, 1, 2].map((partition) => find({ topic: 'orders', partition }, { from: 1 })),
  );
  cluster.close();
  expect(found).toMatchObject([
    { offset: 1 },
    { code: 'BROKER_UNREACHABLE' },
    { code: 'BROKER_UNREACHABLE' },
  ]);
});
