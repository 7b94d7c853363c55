import { decoders, Whitelist, ZookeeperConsumerConnector, type StreamOptions } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster } from '../../support/cluster/startCluster';
import { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { withKeywords } from '../../support/keywords';
import { waitFor } from '../../support/waitFor';

// The tests mostly wait, so they run at the same time.

describe.each(['0.8', '3.9', '4'] as const)(
  'the port of a broker of Kafka %s in zookeeper.connect',
  (kafka) => {
    it.concurrent('is named as the cause, by a connector and by GroupAdmin', async () => {
      await using cluster = await startCluster({ kafka });
      const settings = { 'zookeeper.connect': cluster.bootstrapServers };
      await using connector = new ZookeeperConsumerConnector(
        { ...settings, 'group.id': 'g' },
        { logger: null },
      );
      const calls = [
        connector.createMessageStreams({ t: 1 }),
        new GroupAdmin(settings, { logger: null }).listGroups(),
      ];
      for (const error of await Promise.all(calls.map((call) => call.catch((failure: unknown) => failure)))) {
        expect(error).toMatchObject({
          code: 'ZOOKEEPER_UNREACHABLE',
          message: withKeywords(
            `Kafka, not ZooKeeper, responds at ${cluster.bootstrapServers} … bootstrap.servers`,
          ),
        });
        expect(String(error)).not.toContain('maxClientCnxns');
      }
    });
  },
);

it.concurrent.each([
  ['named topics', 'topic "t" does not exist: no broker has ever used'],
  ['a filter', 'there are no topics: no broker has ever used'],
])('points to a forgotten chroot in health(), with %s', async (how, text) => {
  await using cluster = await startCluster({ kafka: '3.9', chroot: '/kafka', topics: { t: 1 } });
  const [hosts = ''] = cluster.zookeeperConnect.split('/');
  const settings = { 'zookeeper.connect': hosts, 'group.id': 'g' };
  await using connector = new ZookeeperConsumerConnector(settings, { logger: null });
  if (how === 'a filter') await connector.createMessageStreamsByFilter(new Whitelist('t'));
  else await connector.createMessageStreams({ t: 1 });
  await waitFor(() => !connector.health().ok, { description: 'a problem' });
  expect(connector.health().problems).toMatchObject([
    { code: 'NO_TOPIC', message: withKeywords(text), advice: withKeywords('chroot … zookeeper.connect') },
  ]);

  // As the first broker does when it starts.
  await using root = await ZookeeperAdmin.connect(hosts);
  await root.mkdirp('/brokers/topics');
  await waitFor(() => !JSON.stringify(connector.health()).includes('chroot'), { description: 'no hint' });
});

it.concurrent('warns of a decoder that is undefined, in each call that takes decoders', async () => {
  await using cluster = await startCluster({ topics: { a: 1, b: 1, c: 1 } });
  const warnings: string[] = [];
  const open = (group: string): ZookeeperConsumerConnector =>
    new ZookeeperConsumerConnector(
      { 'zookeeper.connect': cluster.zookeeperConnect, 'group.id': group },
      { logger: { ...silentLogger, warn: (text) => warnings.push(text) } },
    );
  const misspelt = (name: string): StreamOptions<Buffer, Buffer> => ({ [name]: undefined });
  await using named = open('named');
  await using filtered = open('filtered');
  const streams = await named.createMessageStreams({ a: 1 }, misspelt('valueDecoder'));
  await named.addMessageStreams({ b: 1 }, misspelt('keyDecoder'));
  await named.addMessageStreams({ c: 1 }, { valueDecoder: decoders.utf8 });
  await filtered.createMessageStreamsByFilter(new Whitelist('a'), 1, misspelt('valueDecoder'));
  expect(warnings).toEqual([
    withKeywords('valueDecoder is undefined, so values … Buffers … utf8, json'),
    withKeywords('keyDecoder is undefined, so keys … Buffers'),
    withKeywords('valueDecoder is undefined'),
  ]);
  cluster.produce('a', ['one']);
  const first = await streams.get('a')?.[0]?.[Symbol.asyncIterator]().next();
  expect(first?.value).toMatchObject({ value: Buffer.from('one') });
  await named.shutdown();
});
