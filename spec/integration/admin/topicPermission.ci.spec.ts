import { startCluster } from '../../support/cluster/startCluster';
import { joinStatic } from '../../support/members/joinStatic';
import { containing, zkconsumer } from '../../support/zkconsumer';

it("names the missing permission if brokers hide a group because of the group's topics", async () => {
  await using cluster = await startCluster({ kafka: '4', topics: { orders: 1 } });
  await using member = await joinStatic(cluster.bootstrapServers, 'consumer', 'pod-1');
  await member.stop();
  for (const command of ['remove-member --instance-id pod-1 --execute', 'members', 'describe']) {
    cluster.failNextRequest({ api: 'ConsumerGroupDescribe', errorCode: 'TOPIC_AUTHORIZATION_FAILED' });
    expect(await zkconsumer(`${command} -b ${cluster.bootstrapServers} -G consumer`)).toMatchObject({
      code: 1,
      stderr: containing('the client needs Describe permission for every topic that the group reads'),
    });
  }
});
