import { TOPIC_AUTHORIZATION_FAILED } from '../../../lib/kafka/protocol/errorCodes';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { FLAWLESS } from '../../support/group/TestGroup';
import { CLIENT_APIS, type ClientApiName } from '../../support/proxy/clientApis';
import { useKafka4, type ConsumerScene } from '../support/ConsumerScene';
import { COOPERATIVE } from '../support/CoordinatedScene';

const CLASSIC = {
  'group.protocol': 'classic',
  'heartbeat.interval.ms': 50,
  'metadata.max.age.ms': 500,
} as const;

/** Makes the broker a server that lacks this request. */
function hide({ tap, group }: ConsumerScene, api: ClientApiName): void {
  const rule = tap.rewrite('ApiVersions', (response) => ({
    ...response,
    apiKeys: response.apiKeys.filter(({ apiKey }) => apiKey !== CLIENT_APIS[api].key),
  }));
  group.defer(() => Promise.resolve().then(() => rule.stop()));
}

describe.each(KAFKA_4)('on Kafka %s, members need no request that the Java consumer does not', (kafka) => {
  const newScene = useKafka4(kafka);

  it.each([
    ['DescribeConfigs', {}],
    ['ConsumerGroupDescribe', {}],
    ['DescribeGroups', { ...CLASSIC, ...COOPERATIVE }],
  ] as const)('they share a topic without %s', async (api, properties) => {
    await using scene = await newScene({ properties });
    hide(scene, api);
    const members = await scene.pair();
    expect(members.flatMap(({ consumerId }) => scene.tap.requests(api, consumerId))).toEqual([]);
    expect(await scene.group.end()).toEqual(FLAWLESS);
  });

  it('a static leader that has restarted finds added partitions without DescribeGroups', async () => {
    await using scene = await newScene({ properties: { ...CLASSIC, 'group.instance.id': 'one' } });
    const { group } = scene;
    hide(scene, 'DescribeGroups');
    await group.leave(await scene.join());
    await group.addPartitions(6);
    const member = await scene.join();
    await group.settle();
    expect([member.owned.length, await group.end()]).toEqual([6, FLAWLESS]);
  });

  it('a member that waits for its partitions does not repeat a denied ConsumerGroupDescribe', async () => {
    await using scene = await newScene({ load: false });
    const member = scene.prepare();
    const denial = scene.rewrite(member, 'ConsumerGroupDescribe', ({ groups }) => ({
      groups: groups.map((one) => ({ ...one, errorCode: TOPIC_AUTHORIZATION_FAILED, members: [] })),
    }));
    scene.delayAssignment(member);
    await member.start();
    expect([member.owned.length, denial.count]).toEqual([4, 1]);
  });
});
