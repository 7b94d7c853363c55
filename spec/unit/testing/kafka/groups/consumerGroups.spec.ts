import { consumerGroupDescribeHandler } from '../../../../../lib/testing/kafka/requests/consumerGroupDescribe';
import { describeConfigsHandler } from '../../../../../lib/testing/kafka/requests/describeConfigs';
import { describeGroupsHandler } from '../../../../../lib/testing/kafka/requests/describeGroups';
import { listGroupsHandler } from '../../../../../lib/testing/kafka/requests/listGroups';
import { offsetFetchHandler } from '../../../../../lib/testing/kafka/requests/offsetFetch';
import { waitFor } from '../../../../support/waitFor';
import { GroupCluster } from './support/GroupCluster';
import { commit } from './support/offsetRequests';
import { answer, SHORT, TestConsumer } from './support/TestConsumer';

const WAIT = { description: 'the group to get there', intervalMs: 2 };
const BOTH = ['t-0', 't-1'];
const SHORT_SESSION = {
  'group.consumer.session.timeout.ms': '20',
  'group.consumer.min.session.timeout.ms': '20',
  'group.consumer.heartbeat.interval.ms': '5',
  'group.consumer.min.heartbeat.interval.ms': '5',
};

const idsIn = ({ groups }: GroupCluster): string[] =>
  groups.describeGroup('g').members.map(({ memberId }) => memberId);

/** "a" has both partitions in epoch 1, and "b" has joined. */
async function afterSecondJoin(cluster: GroupCluster, rebalanceTimeoutMs = 60_000) {
  const [a, b] = [new TestConsumer(cluster, 'a', { rebalanceTimeoutMs }), new TestConsumer(cluster, 'b')];
  expect(await a.heartbeat()).toEqual(answer(1, BOTH));
  expect(await b.heartbeat()).toEqual(answer(2, []));
  return { a, b };
}

describe('a group of KIP-848', () => {
  it('assigns a partition only after its owner has released it', async () => {
    using cluster = new GroupCluster('4');
    const { a, b } = await afterSecondJoin(cluster);
    const both = a.owned;
    expect(await a.heartbeat()).toEqual(answer(1, ['t-0']));
    expect(await a.heartbeat({ topicPartitions: both })).toEqual(answer(1, ['t-0']));
    expect(await a.heartbeat(SHORT)).toEqual(answer(1, null));
    expect(await b.heartbeat()).toEqual(answer(2, []));
    expect(cluster.groups.describeGroup('g').state).toBe('Reconciling');
    expect(await a.heartbeat()).toEqual(answer(2, ['t-0']));
    expect(await b.heartbeat()).toEqual(answer(2, ['t-1']));
    expect(cluster.groups.describeGroup('g')).toMatchObject({
      ...{ type: 'consumer', state: 'Stable', protocol: 'uniform', generation: 2 },
      members: [{ memberId: 'a' }, { memberId: 'b' }],
    });
  });

  it('frees at once what a member does not list', async () => {
    using cluster = new GroupCluster('4');
    const { a, b } = await afterSecondJoin(cluster);
    expect(await a.heartbeat({ topicPartitions: [] })).toEqual(answer(2, ['t-0']));
    expect(await b.heartbeat(SHORT)).toEqual(answer(2, ['t-1']));
  });

  it('sends an assignment once, and again only for a full request', async () => {
    using cluster = new GroupCluster('4');
    const { a } = await afterSecondJoin(cluster);
    expect((await a.send(SHORT)).assignment).not.toBeNull();
    expect(await a.heartbeat(SHORT)).toEqual(answer(1, null));
    expect(await a.heartbeat()).toEqual(answer(1, ['t-0']));
  });

  it('accepts the previous epoch only from a member that claims no more than it has', async () => {
    using cluster = new GroupCluster('4');
    const { a } = await afterSecondJoin(cluster);
    const both = a.owned;
    await a.heartbeat();
    await a.send();
    for (const changes of [
      SHORT,
      { topicPartitions: both },
      { memberEpoch: 3 },
      { memberEpoch: 0, topicPartitions: [] },
    ]) {
      expect(await a.send(changes)).toMatchObject({ errorCode: 110 });
    }
    expect(await a.heartbeat()).toEqual(answer(2, ['t-0']));
  });

  it('gives the partitions of a member that leaves to the others', async () => {
    using cluster = new GroupCluster('4');
    const { a, b } = await afterSecondJoin(cluster);
    expect(await a.heartbeat({ memberEpoch: -1 })).toEqual(answer(-1, null));
    expect(cluster.groups.describeGroup('g').state).toBe('Assigning');
    expect(await b.heartbeat()).toEqual(answer(3, BOTH));
    expect(await a.send({ memberEpoch: 1 })).toMatchObject({ errorCode: 25 });
  });

  it('removes a member whose session ends', async () => {
    using cluster = new GroupCluster('4', SHORT_SESSION);
    expect(await new TestConsumer(cluster, 'a').send()).toMatchObject({ heartbeatIntervalMs: 5 });
    await waitFor(() => cluster.groups.describeGroup('g').state === 'Empty', WAIT);
  });

  it('removes a member that does not release in time, whatever its heartbeats', async () => {
    using cluster = new GroupCluster('4');
    const { a, b } = await afterSecondJoin(cluster, 30);
    await waitFor(async () => (await a.send()).errorCode === 25, WAIT);
    expect(await b.heartbeat()).toEqual(answer(3, BOTH));
  });

  it('follows topics that appear, grow and are created again', async () => {
    using cluster = new GroupCluster('4');
    const a = new TestConsumer(cluster, 'a', { subscribedTopicNames: ['new'] });
    expect(await a.heartbeat()).toEqual(answer(1, []));
    cluster.addTopic('new', 1);
    expect(await a.heartbeat(SHORT)).toEqual(answer(2, ['new-0']));
    cluster.topics.get('new')?.assign([[1], [1]]);
    expect(await a.heartbeat(SHORT)).toEqual(answer(3, ['new-0', 'new-1']));
    cluster.addTopic('new', 1);
    expect(await a.heartbeat()).toEqual(answer(3, []));
    expect(await a.heartbeat()).toEqual(answer(4, ['new-0']));
    expect(cluster.created).toEqual([]);
  });

  it('keeps the partitions of a static member for its successor', async () => {
    using cluster = new GroupCluster('4');
    const [a, next] = [
      new TestConsumer(cluster, 'a', { instanceId: 'i' }),
      new TestConsumer(cluster, 'next', { instanceId: 'i' }),
    ];
    await a.heartbeat();
    expect(await next.send()).toMatchObject({ errorCode: 111 });
    expect(await a.send({ memberEpoch: 0, topicPartitions: [] })).toMatchObject({ errorCode: 111 });
    expect(await a.send({ memberEpoch: -2 })).toMatchObject({ memberEpoch: -2 });
    expect(await next.heartbeat()).toEqual(answer(1, BOTH));
    expect(await a.send()).toMatchObject({ errorCode: 82 });
    expect(idsIn(cluster)).toEqual(['next']);
  });

  it('moves to another coordinator as it is, and removes nobody while it has none', async () => {
    using cluster = new GroupCluster('4');
    const { a } = await afterSecondJoin(cluster, 1);
    await a.send();
    cluster.moveCoordinator(-1);
    // The member of another cluster has a later deadline.
    using other = new GroupCluster('4', SHORT_SESSION);
    await new TestConsumer(other, 'late').send();
    await waitFor(() => idsIn(other).length === 0, WAIT);
    cluster.moveCoordinator(2);
    expect(await a.send()).toMatchObject({ errorCode: 16 });
    expect(await a.send({ broker: 2 })).toMatchObject({
      memberEpoch: 1,
      assignment: { topicPartitions: [{ partitions: [0] }] },
    });
    await waitFor(() => idsIn(cluster).join() === 'b', WAIT);
  });

  it.each([
    [{ memberId: '' }, 42, 'memberId is blank.'],
    [{ instanceId: ' ' }, 42, 'instanceId is blank.'],
    [{ rebalanceTimeoutMs: -1 }, 42, 'A join needs rebalanceTimeoutMs.'],
    [{ topicPartitions: null }, 42, 'A join needs an empty list of topicPartitions.'],
    [{ subscribedTopicNames: null }, 42, 'A join needs subscribedTopicNames.'],
    [{ memberEpoch: -2 }, 42, 'memberEpoch -2 needs an instanceId.'],
    [{ memberEpoch: -3 }, 42, 'memberEpoch must be -2 or more, not -3.'],
    [{ memberEpoch: 1 }, 69, 'Group g does not exist.'],
    [{ serverAssignor: 'sticky' }, 112, 'Unknown assignor sticky. Assignors: uniform, range.'],
    [
      { subscribedTopicRegex: 't.*' },
      128,
      'Embedded brokers evaluate no regular expressions. Subscribe to topics by name.',
    ],
  ])('refuses %j, and is not created', async (changes, errorCode, errorMessage) => {
    using cluster = new GroupCluster('4');
    expect(await new TestConsumer(cluster, 'a').send(changes)).toEqual({ errorCode, errorMessage });
    expect(cluster.groups.describeGroup('g').state).toBe('Dead');
  });

  it.each([
    [{ 'group.coordinator.rebalance.protocols': 'classic' }, 35],
    [{ 'group.consumer.max.size': '1' }, 81],
    [{ 'group.consumer.assignors': 'uniform' }, 112],
  ])('refuses a second member that wants range with %j', async (properties, errorCode) => {
    using cluster = new GroupCluster('4', properties);
    await new TestConsumer(cluster, 'a').send();
    expect(await new TestConsumer(cluster, 'b').send({ serverAssignor: 'range' })).toMatchObject({
      errorCode,
    });
  });

  it("checks the epoch of a commit, but not whether the partition is the member's", async () => {
    using cluster = new GroupCluster('4');
    await afterSecondJoin(cluster);
    const code = async (memberId: string, generationId: number, version = 9) =>
      (await commit(cluster, { 0: 5 }, { memberId, generationId, version }))[0];
    expect([await code('b', 1), await code('b', 2, 8), await code('c', 2), await code('', -1)]).toEqual([
      113, 35, 25, 25,
    ]);
    expect(cluster.groups.committedOffsets('g').size).toBe(0);
    expect(await code('b', 2)).toBe(0);
  });

  it('checks the member in OffsetFetch only if it names itself', async () => {
    using cluster = new GroupCluster('4');
    await afterSecondJoin(cluster);
    const members = [
      ['a', 1],
      [null, -1],
      ['a', 2],
      ['', -1],
    ] as const;
    const groups = members.map(([memberId, memberEpoch]) => ({
      groupId: 'g',
      memberId,
      memberEpoch,
      topics: null,
    }));
    const response = await cluster.request(offsetFetchHandler, {
      groupId: '',
      topics: [],
      groups,
      requireStable: true,
    });
    expect(response.groups?.map(({ errorCode }) => errorCode)).toEqual([0, 0, 113, 25]);
  });

  it('is listed with its type, described only by its own request, and deleted only when empty', async () => {
    using cluster = new GroupCluster('4');
    const { a, b } = await afterSecondJoin(cluster);
    const listed = async (type: string) =>
      (await cluster.request(listGroupsHandler, { statesFilter: [], typesFilter: [type] })).groups;
    expect(await listed('classic')).toEqual([]);
    expect(await listed('Consumer')).toEqual([
      { groupId: 'g', protocolType: 'consumer', groupState: 'Reconciling', groupType: 'consumer' },
    ]);
    expect(
      await cluster.request(
        describeGroupsHandler,
        { groups: ['g'], includeAuthorizedOperations: false },
        { version: 5 },
      ),
    ).toMatchObject({ groups: [{ groupState: 'Dead', members: [] }] });
    const having = (...partitions: number[]) => ({ topicPartitions: [{ topicName: 't', partitions }] });
    expect(
      await cluster.request(consumerGroupDescribeHandler, {
        groupIds: ['g', 'none'],
        includeAuthorizedOperations: false,
      }),
    ).toMatchObject({
      groups: [
        {
          groupEpoch: 2,
          members: [
            { memberEpoch: 1, assignment: having(0, 1), targetAssignment: having(0) },
            { memberEpoch: 2, targetAssignment: having(1) },
          ],
        },
        { errorCode: 69 },
      ],
    });
    expect(cluster.groups.delete('g')).toBe(68);
    for (const member of [a, b]) await member.send({ memberEpoch: -1 });
    expect(cluster.groups.delete('g')).toBe(0);
  });

  it("has the brokers' session timeout, and DescribeConfigs knows nothing but groups", async () => {
    using cluster = new GroupCluster('4', SHORT_SESSION);
    const resources = [32, 2].map((resourceType) => ({
      resourceType,
      resourceName: 't',
      configurationKeys: ['consumer.session.timeout.ms', 'other'],
    }));
    expect(
      await cluster.request(describeConfigsHandler, {
        resources,
        includeSynonyms: false,
        includeDocumentation: false,
      }),
    ).toMatchObject({
      results: [
        { configs: [{ name: 'consumer.session.timeout.ms', value: '20' }] },
        { errorCode: 42, errorMessage: 'Embedded brokers describe only groups.' },
      ],
    });
  });
});
