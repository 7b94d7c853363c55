import {
  decodeAssignment,
  encodeAssignment,
  encodeSubscription,
} from '../../../../../lib/kafka/protocol/consumerProtocol';
import { waitFor } from '../../../../support/waitFor';
import { GroupCluster } from './support/GroupCluster';
import { commit } from './support/offsetRequests';
import { answer, TestConsumer } from './support/TestConsumer';
import { type MemberOptions, TestMember } from './support/TestMember';

const WAIT = { description: 'the group to get there', intervalMs: 2 };
const NO_DATA = Buffer.alloc(0);

const ofT = (partitions: readonly number[]) => partitions.map((partition) => ({ topic: 't', partition }));

function owning(...partitions: number[]): MemberOptions {
  return { metadata: encodeSubscription({ topics: ['t'], userData: NO_DATA, owned: ofT(partitions) }, 1) };
}

/** The only member of a classic group, with both partitions in generation 1. */
async function classicOwner(
  cluster: GroupCluster,
  options: MemberOptions = {},
  userData = NO_DATA,
): Promise<TestMember> {
  const member = new TestMember(cluster, { ...owning(), ...options });
  await member.join();
  await member.sync({ [member.memberId]: encodeAssignment({ partitions: ofT([0, 1]), userData }) });
  return member;
}

async function synced(member: TestMember): Promise<number[]> {
  const { errorCode, assignment = NO_DATA } = await member.sync();
  expect(errorCode).toBe(0);
  return decodeAssignment(assignment).partitions.map(({ partition }) => partition);
}

describe('a group with members of both protocols', () => {
  it('is converted by the first new member, and back when the last one leaves', async () => {
    using cluster = new GroupCluster('4');
    const classic = await classicOwner(cluster);
    const consumer = new TestConsumer(cluster, 'new');
    expect(await consumer.heartbeat()).toEqual(answer(2, []));
    expect(await classic.heartbeat()).toBe(27);
    expect(await classic.join(owning(0, 1))).toMatchObject({ generationId: 1, leader: '', members: [] });
    expect(await synced(classic)).toEqual([0]);
    expect(await consumer.heartbeat()).toEqual(answer(2, []));
    const { memberId } = classic;
    expect(await commit(cluster, { 1: 5 }, { memberId, generationId: 1 })).toEqual({ 1: 0 });
    expect(await classic.heartbeat()).toBe(27);
    expect(await classic.join(owning(0))).toMatchObject({ generationId: 2 });
    expect(await synced(classic)).toEqual([0]);
    expect(await classic.heartbeat()).toBe(0);
    expect(await commit(cluster, { 1: 6 }, { memberId, generationId: 1 })).toEqual({ 1: 22 });
    expect(await consumer.heartbeat()).toEqual(answer(2, ['t-1']));

    await consumer.send({ memberEpoch: -1 });
    expect(cluster.groups.describeGroup('g')).toMatchObject({ type: 'classic', state: 'PreparingRebalance' });
    expect(await classic.heartbeat()).toBe(27);
    expect(await classic.join(owning(0))).toMatchObject({ generationId: 3, leader: memberId });
  });

  it('asks a classic member to join again when its partitions have become free', async () => {
    using cluster = new GroupCluster('4');
    const [consumer, classic] = [new TestConsumer(cluster, 'new'), new TestMember(cluster, owning())];
    await consumer.heartbeat();
    await classic.join();
    expect(await synced(classic)).toEqual([]);
    await consumer.heartbeat();
    expect(await classic.heartbeat()).toBe(0);
    await consumer.heartbeat();
    expect(await classic.heartbeat()).toBe(27);
    await classic.join();
    expect(await synced(classic)).toEqual([1]);
    expect(await classic.leave()).toBe(0);
    expect(await consumer.heartbeat()).toEqual(answer(3, ['t-0', 't-1']));
  });

  it('removes a classic member that does not join again in time, whatever its heartbeats', async () => {
    using cluster = new GroupCluster('4');
    const classic = await classicOwner(cluster, { rebalanceTimeoutMs: 30 });
    await new TestConsumer(cluster, 'new').send();
    await waitFor(async () => (await classic.heartbeat()) === 25, WAIT);
    expect(cluster.groups.describeGroup('g').members).toMatchObject([{ memberId: 'new' }]);
  });

  it('refuses classic members of another type, or without a protocol in common', async () => {
    using cluster = new GroupCluster('4');
    await classicOwner(cluster);
    await new TestConsumer(cluster, 'new').send();
    for (const options of [{ protocolType: 'connect' }, { protocols: ['roundrobin'] }]) {
      expect(await new TestMember(cluster, { ...owning(), ...options }).join()).toMatchObject({
        errorCode: 23,
      });
    }
  });

  it('lets a static member change its protocol and back without a rebalance of the classic group', async () => {
    using cluster = new GroupCluster('4');
    await classicOwner(cluster, { groupInstanceId: 'i' });
    expect(await new TestConsumer(cluster, 'new', { instanceId: 'i' }).heartbeat()).toEqual(
      answer(2, ['t-0', 't-1']),
    );
    const back = new TestMember(cluster, { ...owning(), groupInstanceId: 'i' });
    await back.join();
    expect(cluster.groups.describeGroup('g')).toMatchObject({
      type: 'classic',
      state: 'Stable',
      generation: 2,
    });
    expect(await synced(back)).toEqual([0, 1]);
  });

  it.each([
    ['user data', {}, {}, Buffer.from('{}')],
    ['protocol type', {}, { protocolType: 'connect' }, NO_DATA],
    ['malformed', {}, { metadata: 'x' }, NO_DATA],
    ['migration.policy', { 'group.consumer.migration.policy': 'downgrade' }, {}, NO_DATA],
  ])('stays classic, and says "%s"', async (reason, properties, options, userData) => {
    using cluster = new GroupCluster('4', properties);
    const classic = await classicOwner(cluster, options, userData);
    const { errorCode, errorMessage } = await new TestConsumer(cluster, 'new').send();
    expect([errorCode, errorMessage]).toEqual([69, expect.stringContaining(reason)]);
    expect(await classic.heartbeat()).toBe(0);
  });

  it('ends waiting joins even if it stays classic', async () => {
    using cluster = new GroupCluster('4');
    await classicOwner(cluster, {}, Buffer.from('{}'));
    const joining = new TestMember(cluster, owning()).join();
    expect(await new TestConsumer(cluster, 'new').send()).toMatchObject({ errorCode: 69 });
    expect(await joining).toMatchObject({ errorCode: 27 });
  });

  it('keeps its type if the policy forbids the way back, until it is empty', async () => {
    using cluster = new GroupCluster('4', { 'group.consumer.migration.policy': 'upgrade' });
    const [classic, consumer] = [await classicOwner(cluster), new TestConsumer(cluster, 'new')];
    await consumer.heartbeat();
    await consumer.send({ memberEpoch: -1 });
    expect(cluster.groups.describeGroup('g').type).toBe('consumer');
    await classic.leave();
    await classicOwner(cluster);
    expect(cluster.groups.describeGroup('g')).toMatchObject({ type: 'classic', generation: 1 });
  });
});
