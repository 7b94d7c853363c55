import { expectCommandsToWork } from '../support/consumerProtocolAdmin';
import { cluster, useBrokers } from './support/coordinators';

describe.each(['4.0.0', '4.4.0'])('on Kafka %s', (kafka) => {
  useBrokers(kafka);

  it('zkconsumer shows, verifies, resets and deletes a group of the protocol "consumer"', async () => {
    await cluster.createTopic('orders', { partitions: 2 });
    expect.hasAssertions();
    await expectCommandsToWork(cluster.brokers);
  });
});
