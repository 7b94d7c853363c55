import { leaveGroupHandler } from '../../../../../lib/testing/kafka/requests/leaveGroup';
import { waitFor } from '../../../../support/waitFor';
import { GroupCluster } from './support/GroupCluster';
import { stabilize, TestMember } from './support/TestMember';

const STATIC = { version: 5, groupInstanceId: 'one' };
const WAIT = { description: 'the group to get there', intervalMs: 2 };

describe('a static member', () => {
  it('gets an id from its instance id, without MEMBER_ID_REQUIRED', async () => {
    using cluster = new GroupCluster('3.9');
    const response = await new TestMember(cluster, STATIC).join();
    expect(response).toMatchObject({ errorCode: 0, generationId: 1, members: [{ groupInstanceId: 'one' }] });
    expect(response.memberId).toMatch(/^one-/);
  });

  it('keeps its assignment without a rebalance when it restarts, and its former id is fenced', async () => {
    using cluster = new GroupCluster('3.9');
    const former = new TestMember(cluster, STATIC);
    const other = new TestMember(cluster);
    await stabilize(other);
    await stabilize(former, other);
    const again = new TestMember(cluster, STATIC);
    const response = await again.join();
    expect(response).toMatchObject({ errorCode: 0, generationId: 2, leader: other.memberId, members: [] });
    expect(response.memberId).not.toBe(former.memberId);
    expect((await again.sync()).assignment?.toString()).toBe(former.memberId);
    expect(await other.heartbeat()).toBe(0);
    expect(await again.heartbeat()).toBe(0);
    expect(await former.heartbeat()).toBe(82);
    expect(await former.join()).toMatchObject({ errorCode: 82, memberId: former.memberId });
    expect(await former.sync()).toMatchObject({ errorCode: 82 });
    expect(await former.heartbeat({ groupInstanceId: null })).toBe(25);
    expect(await again.heartbeat({ groupInstanceId: 'two' })).toBe(25);
  });

  it('before version 9, is not told that it leads, so it assigns nothing', async () => {
    using cluster = new GroupCluster('3.9');
    const former = new TestMember(cluster, STATIC);
    await stabilize(former);
    const again = new TestMember(cluster, STATIC);
    expect(await again.join()).toMatchObject({ leader: former.memberId, members: [], skipAssignment: false });
  });

  it('from version 9 on, is told that it leads and has nothing to assign', async () => {
    using cluster = new GroupCluster('3.9');
    await stabilize(new TestMember(cluster, STATIC));
    const again = new TestMember(cluster, { ...STATIC, version: 9 });
    const response = await again.join();
    expect(response).toMatchObject({ leader: again.memberId, skipAssignment: true });
    expect(response.members).toMatchObject([{ memberId: again.memberId, groupInstanceId: 'one' }]);
  });

  it('starts a rebalance when it restarts with another protocol', async () => {
    using cluster = new GroupCluster('3.9');
    await stabilize(new TestMember(cluster, { ...STATIC, protocols: ['range', 'robin'] }));
    const again = new TestMember(cluster, { ...STATIC, protocols: ['robin', 'range'] });
    expect(await again.join()).toMatchObject({
      generationId: 2,
      protocolName: 'robin',
      leader: again.memberId,
    });
  });

  it('starts a rebalance when it restarts before the assignment', async () => {
    using cluster = new GroupCluster('3.9');
    await new TestMember(cluster, STATIC).join();
    expect(await new TestMember(cluster, STATIC).join()).toMatchObject({ generationId: 2 });
  });

  it('fences its former JoinGroup and SyncGroup that are waiting', async () => {
    using cluster = new GroupCluster('3.9');
    const leader = new TestMember(cluster);
    const former = new TestMember(cluster, STATIC);
    await stabilize(leader);
    const joining = former.join();
    const again = new TestMember(cluster, STATIC);
    const joiningAgain = again.join();
    expect(await joining).toMatchObject({ errorCode: 82 });
    await Promise.all([leader.join(), joiningAgain]);
    const syncing = again.sync();
    const last = new TestMember(cluster, STATIC);
    const joiningLast = last.join();
    expect(await syncing).toMatchObject({ errorCode: 82 });
    await Promise.all([joiningLast, leader.join()]);
    expect(last.generationId).toBe(3);
  });

  it('stays in the group through a rebalance that it misses, until its session expires', async () => {
    using cluster = new GroupCluster('3.9');
    const options = { sessionTimeoutMs: 1000, rebalanceTimeoutMs: 200 };
    const leader = new TestMember(cluster, { ...STATIC, ...options });
    await stabilize(leader);
    const other = new TestMember(cluster, { ...options, sessionTimeoutMs: 10_000 });
    const response = await other.join();
    expect(response).toMatchObject({ generationId: 2, leader: other.memberId });
    expect(response.members).toHaveLength(2);
    await other.sync();
    await waitFor(() => cluster.groups.describeGroup('g').state === 'PreparingRebalance', WAIT);
    expect((await other.join()).members).toHaveLength(1);
  });

  it('is waited for until its session expires, even without other members', async () => {
    using cluster = new GroupCluster('3.9');
    const alone = new TestMember(cluster, { ...STATIC, sessionTimeoutMs: 1000, rebalanceTimeoutMs: 200 });
    await stabilize(alone);
    const other = new TestMember(cluster, { version: 4, rebalanceTimeoutMs: 200 });
    const { memberId = '' } = await other.join();
    const joining = other.join({ memberId });
    other.memberId = memberId;
    await other.leave();
    expect(await joining).toMatchObject({ errorCode: 25 });
    expect(cluster.groups.describeGroup('g')).toMatchObject({ state: 'PreparingRebalance', generation: 1 });
    await waitFor(() => cluster.groups.describeGroup('g').state === 'Empty', WAIT);
    expect(cluster.groups.describeGroup('g').generation).toBe(2);
  });

  it('can be removed by its instance id alone', async () => {
    using cluster = new GroupCluster('3.9');
    await stabilize(new TestMember(cluster, STATIC));
    const members = ['one', 'one'].map((groupInstanceId) => ({
      memberId: '',
      groupInstanceId,
      reason: null,
    }));
    const response = await cluster.request(
      leaveGroupHandler,
      { groupId: 'g', memberId: '', members },
      { version: 5 },
    );
    expect(response.members?.map(({ errorCode }) => errorCode)).toEqual([0, 25]);
  });

  it('is not removed by its former member id', async () => {
    using cluster = new GroupCluster('3.9');
    const former = new TestMember(cluster, STATIC);
    await stabilize(former);
    const again = new TestMember(cluster, STATIC);
    await again.join();
    expect(await former.leave()).toBe(82);
    expect(await again.leave()).toBe(0);
  });
});
