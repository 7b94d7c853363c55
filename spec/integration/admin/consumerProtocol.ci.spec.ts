import { startCluster } from '../../support/cluster/startCluster';
import { expectCommandsToWork } from '../../support/consumerProtocolAdmin';

it('shows, verifies, resets and deletes a group of the protocol "consumer"', async () => {
  await using cluster = await startCluster({ kafka: '4', brokers: 2, topics: { orders: 2 } });
  expect.hasAssertions();
  await expectCommandsToWork(cluster.brokers);
});
