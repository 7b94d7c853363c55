import { ZookeeperConsumerConnector } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { startCluster } from '../../support/cluster/startCluster';

const KAFKA_NODE = 'kafka-node/lib/kafkaClient';

// Loading blocks the event loop, which would count against the session timeout and the deadlines of the call.
it.each([
  [
    'a connector',
    async (address: string): Promise<void> => {
      await using connector = new ZookeeperConsumerConnector({
        'zookeeper.connect': address,
        'group.id': 'g',
      });
      await connector.createMessageStreams({ t: 1 });
    },
  ],
  ['GroupAdmin', (address: string) => new GroupAdmin({ 'zookeeper.connect': address }).listGroups()],
])('%s loads kafka-node before it opens a session', async (_, use) => {
  await using cluster = await startCluster({ topics: { t: 1 } });
  const before = cluster.sessions().length;
  const sessionsAtLoad: number[] = [];
  jest.resetModules().doMock(KAFKA_NODE, (): unknown => {
    sessionsAtLoad.push(cluster.sessions().length);
    return jest.requireActual(KAFKA_NODE);
  });
  await use(cluster.zookeeperConnect);
  expect(sessionsAtLoad).toEqual([before]);
});
