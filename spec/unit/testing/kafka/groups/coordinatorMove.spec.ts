import { heartbeatHandler } from '../../../../../lib/testing/kafka/requests/heartbeat';
import { waitFor } from '../../../../support/waitFor';
import { GroupCluster } from './support/GroupCluster';
import { stabilize, TestMember } from './support/TestMember';

const WAIT = { description: 'the group to get there', intervalMs: 2 };

describe('a group whose coordinator moves', () => {
  it('is served only by the new leader, with all its members', async () => {
    using cluster = new GroupCluster('0.10.2');
    const member = new TestMember(cluster);
    await stabilize(member);
    cluster.moveCoordinator(2);
    expect(await member.heartbeat()).toBe(16);
    const { memberId, generationId } = member;
    const identity = { groupId: 'g', memberId, generationId, groupInstanceId: null };
    expect(await cluster.request(heartbeatHandler, identity, { version: 0, broker: 2 })).toEqual({
      errorCode: 0,
    });
    expect(cluster.groups.describeGroup('g')).toMatchObject({
      state: 'Stable',
      protocol: 'range',
      generation: 1,
      members: [{ memberId, metadata: Buffer.from('range'), assignment: Buffer.from(memberId) }],
    });
  });

  it('returns to its last complete generation, and waiting members get NOT_COORDINATOR', async () => {
    using cluster = new GroupCluster('3.9');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    const joining = second.join();
    cluster.moveCoordinator(2);
    expect(cluster.groups.describeGroup('g')).toMatchObject({
      state: 'Stable',
      generation: 1,
      members: [{ memberId: first.memberId }],
    });
    expect(await joining).toMatchObject({ errorCode: 16, generationId: -1 });
  });

  it('notifies waiting members immediately, without another request', async () => {
    using cluster = new GroupCluster('3.9');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    const joining = second.join();
    cluster.moveCoordinator(2);
    expect(await joining).toMatchObject({ errorCode: 16 });
  });

  it('notifies members that wait for the assignment of a dead leader', async () => {
    using cluster = new GroupCluster('0.10.2');
    const leader = new TestMember(cluster, { sessionTimeoutMs: 300 });
    const second = new TestMember(cluster, { sessionTimeoutMs: 300 });
    await stabilize(leader);
    await Promise.all([second.join(), leader.join()]);
    const syncing = second.sync();
    cluster.moveCoordinator(2);
    expect(await syncing).toMatchObject({ errorCode: 16 });
    await waitFor(() => cluster.groups.describeGroup('g').state === 'Empty', WAIT);
  });

  it('notifies members that wait for the assignment', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    await Promise.all([second.join(), first.join()]);
    const syncing = second.sync();
    cluster.moveCoordinator(2);
    expect(cluster.groups.describeGroup('g').generation).toBe(1);
    expect(await syncing).toMatchObject({ errorCode: 16, assignment: Buffer.alloc(0) });
  });

  it('is forgotten if it never had a complete generation', async () => {
    using cluster = new GroupCluster('0.10.2');
    await new TestMember(cluster).join();
    cluster.moveCoordinator(2);
    expect(cluster.groups.describeGroup('g').state).toBe('Dead');
  });

  it('keeps its leader', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    await stabilize(second, first);
    cluster.moveCoordinator(1);
    const joining = second.join({ metadata: 'new' });
    expect(await first.join()).toMatchObject({ generationId: 3, leader: first.memberId });
    await joining;
  });

  it('keeps all members while no broker leads, and restarts their session timeouts afterwards', async () => {
    using cluster = new GroupCluster('0.10.2');
    using measure = new GroupCluster('0.10.2');
    const member = new TestMember(cluster, { sessionTimeoutMs: 300 });
    await stabilize(member);
    cluster.moveCoordinator(-1);
    // When a session of 600 ms in another cluster has expired, one of 300 ms would have expired, too.
    await stabilize(new TestMember(measure, { sessionTimeoutMs: 600 }));
    await waitFor(() => measure.groups.describeGroup('g').state === 'Empty', WAIT);
    cluster.moveCoordinator(1);
    expect(await member.heartbeat()).toBe(0);
    await waitFor(() => cluster.groups.describeGroup('g').state === 'Empty', WAIT);
  });

  it('ends when it is stopped, and waiting members get no response', async () => {
    const cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    const joining = second.join();
    cluster.groups.stop();
    await expect(joining).rejects.toThrow('no response');
    expect(await first.heartbeat()).toBe(25);
  });
});
