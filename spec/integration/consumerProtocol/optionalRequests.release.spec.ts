import { TOPIC_AUTHORIZATION_FAILED } from '../../../lib/kafka/protocol/errorCodes';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { CLIENT_APIS, type ClientApiName } from '../../support/proxy/clientApis';
import { delayAssignment } from '../support/consumerProtocol';
import { consumerGroup, COOPERATIVE, tappedKafka4 } from '../support/coordinatorOptions';
import { joinTwo } from '../support/groupSteps';
import { rewriteFor, tapOf } from '../support/groupTap';

const CLASSIC = {
  'group.protocol': 'classic',
  'heartbeat.interval.ms': 50,
  'metadata.max.age.ms': 500,
} as const;

/** Makes the broker a server that lacks this request. */
function hide(group: TestGroup, api: ClientApiName): void {
  const rule = tapOf(group).rewrite('ApiVersions', (response) => ({
    ...response,
    apiKeys: response.apiKeys.filter(({ apiKey }) => apiKey !== CLIENT_APIS[api].key),
  }));
  group.defer(() => rule.stop());
}

describe.each(KAFKA_4)('on Kafka %s, members need no request that the Java consumer does not', (kafka) => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka4(kafka));
  });
  afterAll(() => cluster.stop());

  it.each([
    ['DescribeConfigs', {}],
    ['ConsumerGroupDescribe', {}],
    ['DescribeGroups', { ...CLASSIC, ...COOPERATIVE }],
  ] as const)('they share a topic without %s', async (api, properties) => {
    await using group = await TestGroup.on(cluster, consumerGroup({ properties }));
    const tap = cluster.taps.of(1);
    hide(group, api);
    const members = await joinTwo(group);
    expect(members.flatMap(({ consumerId }) => tap.requests(api, consumerId))).toEqual([]);
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it('a static leader that has restarted finds added partitions without DescribeGroups', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ properties: { ...CLASSIC, 'group.instance.id': 'one' } }),
    );
    hide(group, 'DescribeGroups');
    await group.leave(await group.join());
    await group.addPartitions(6);
    const member = await group.join();
    await group.settle();
    expect([member.owned.length, await group.end()]).toEqual([6, FLAWLESS]);
  });

  it('a member that waits for its partitions does not repeat a denied ConsumerGroupDescribe', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const member = group.prepare();
    const denial = rewriteFor(group, member, 'ConsumerGroupDescribe', ({ groups }) => ({
      groups: groups.map((one) => ({ ...one, errorCode: TOPIC_AUTHORIZATION_FAILED, members: [] })),
    }));
    delayAssignment(group, member);
    await member.start();
    expect([member.owned.length, denial.count]).toEqual([4, 1]);
  });
});
