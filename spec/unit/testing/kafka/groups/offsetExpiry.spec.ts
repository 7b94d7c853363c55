import { subscriptionBytes } from '../../../../../lib/testing/kafka/groups/consumer/classicBytes';
import type { Generation } from '../../../../../lib/testing/kafka/protocol/Generation';
import { waitFor } from '../../../../support/waitFor';
import { GroupCluster } from './support/GroupCluster';
import { commit } from './support/offsetRequests';
import { TestConsumer } from './support/TestConsumer';
import { stabilize, TestMember } from './support/TestMember';

let now = 0;

beforeEach(() => {
  now = 0;
  jest.spyOn(Date, 'now').mockImplementation(() => now);
});
afterEach(() => jest.restoreAllMocks());

/** The group has offsets for the topics "t" and "u" from time 0. */
async function start(generation: Generation): Promise<GroupCluster> {
  const cluster = new GroupCluster(generation, {
    'offsets.retention.minutes': '1',
    'offsets.retention.check.interval.ms': '1',
  });
  cluster.addTopic('u', 1);
  for (const topic of ['t', 'u']) await commit(cluster, { 0: 5 }, { topic });
  cluster.groups.startExpiry();
  return cluster;
}

/** The topics that have offsets after a check at that time. */
async function keptAt(cluster: GroupCluster, seconds: number): Promise<string[]> {
  now = seconds * 1000;
  await commit(cluster, { 0: 1 }, { group: 'old', commitTimestamp: -60_000 });
  await waitFor(() => !cluster.groups.offsets.has('old'), { description: 'a check', intervalMs: 1 });
  return [...cluster.groups.committedOffsets('g').keys()];
}

async function join(cluster: GroupCluster): Promise<TestMember> {
  const member = new TestMember(cluster, { metadata: subscriptionBytes(['t']), sessionTimeoutMs: 30_000 });
  await stabilize(member);
  return member;
}

describe('offsets expire', () => {
  it.each(['0.8', '1.1', '4'] as const)(
    'one by one if a group of %s never had members',
    async (generation) => {
      using cluster = await start(generation);
      expect(await keptAt(cluster, 59)).toEqual(['t', 'u']);
      await commit(cluster, { 0: 5 });
      expect(await keptAt(cluster, 60)).toEqual(['t']);
      expect(await keptAt(cluster, 119)).toEqual([]);
      expect(cluster.groups.describeGroup('g').state).toBe('Dead');
    },
  );

  it('in spite of a subscriber up to 1.1', async () => {
    using cluster = await start('1.1');
    await join(cluster);
    expect(await keptAt(cluster, 60)).toEqual([]);
  });

  it('a retention after the last classic member has left, in spite of commits and a new coordinator', async () => {
    using cluster = await start('3.9');
    const member = await join(cluster);
    expect(await keptAt(cluster, 100)).toEqual(['t']);
    await member.leave();
    expect(await keptAt(cluster, 159)).toEqual(['t']);
    await commit(cluster, { 0: 6 });
    cluster.moveCoordinator(1);
    expect(await keptAt(cluster, 160)).toEqual([]);
  });

  it('as soon as the last subscriber of KIP-848 has left, if they are old', async () => {
    using cluster = await start('4');
    const member = new TestConsumer(cluster, 'a');
    await member.heartbeat();
    expect(await keptAt(cluster, 100)).toEqual(['t']);
    await member.heartbeat({ memberEpoch: -1 });
    expect(await keptAt(cluster, 100)).toEqual([]);
  });
});
