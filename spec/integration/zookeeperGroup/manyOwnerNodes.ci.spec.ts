import { ZookeeperConsumerConnector } from '../../../lib';
import { silentLogger } from '../../../lib/common/logger';
import { startCluster } from '../../support/cluster/startCluster';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

/** With it, each path takes a little more than 10,000 bytes. */
const GROUP = 'g'.repeat(10_000);

useClocksWithoutStalls();

it.each([
  [100, []],
  [110, [expect.stringMatching(/110 owner nodes take 1\.1 MiB.*quorum/)]],
])(
  'a member warns once per session if the paths of its owner nodes exceed 1 MiB: %d partitions',
  async (count, expected) => {
    await using cluster = await startCluster({ topics: { t: count, u: 1 } });
    const warnings: string[] = [];
    const connector = new ZookeeperConsumerConnector(
      { 'zookeeper.connect': cluster.zookeeperConnect, 'group.id': GROUP, 'auto.offset.reset': 'smallest' },
      { logger: { ...silentLogger, warn: (message) => void warnings.push(message) } },
    );
    try {
      await connector.createMessageStreams({ t: 1 });
      await connector.addMessageStreams({ u: 1 });
    } finally {
      await connector.shutdown();
    }
    expect(warnings.filter((text) => text.includes('owner nodes'))).toEqual(expected);
  },
);
