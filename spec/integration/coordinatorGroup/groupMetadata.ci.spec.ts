import { ZookeeperConsumerConnector } from '../../../lib';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';

describe('groupMetadata', () => {
  let cluster: EmbeddedCluster;

  beforeAll(async () => {
    cluster = await startCluster({ kafka: '3.9', topics: { orders: 1 } });
  });
  afterAll(() => cluster.stop());

  it.each([null, 'one'])(
    'is what the coordinator knows of a member with the instance id %s',
    async (groupInstanceId) => {
      const groupId = `g-${groupInstanceId}`;
      await using connector = new ZookeeperConsumerConnector({
        'group.membership': 'coordinator',
        'bootstrap.servers': cluster.bootstrapServers,
        'group.id': groupId,
        ...(groupInstanceId !== null && { 'group.instance.id': groupInstanceId }),
      });
      expect(connector.groupMetadata()).toBeNull();
      await connector.createMessageStreams({ orders: 1 });
      const memberId = cluster.describeGroup(groupId).members[0]?.memberId;
      expect(connector.groupMetadata()).toEqual({ groupId, memberId, generationId: 1, groupInstanceId });
      await connector.shutdown();
      expect(connector.groupMetadata()).toBeNull();
    },
  );

  it.each(['zookeeper', 'none'] as const)('is null with group.membership=%s', async (membership) => {
    await using connector = new ZookeeperConsumerConnector({
      'group.membership': membership,
      'zookeeper.connect': cluster.zookeeperConnect,
      'group.id': membership,
    });
    await connector.createMessageStreams({ orders: 1 });
    expect(connector.groupMetadata()).toBeNull();
  });
});
