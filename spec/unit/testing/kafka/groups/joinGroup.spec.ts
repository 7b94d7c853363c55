import { waitFor } from '../../../../support/waitFor';
import { GroupCluster } from './support/GroupCluster';
import { memberIds, stabilize, TestMember } from './support/TestMember';

const WAIT = { description: 'the group to get there', intervalMs: 2 };

describe('JoinGroup', () => {
  it('makes the first member the leader of generation 1, with an id that starts with its client id', async () => {
    using cluster = new GroupCluster('0.10.2');
    const response = await new TestMember(cluster, { clientId: 'app' }).join();
    expect(response).toMatchObject({
      errorCode: 0,
      generationId: 1,
      protocolType: 'consumer',
      protocolName: 'range',
    });
    expect(response.memberId).toMatch(
      /^app-[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/,
    );
    expect(response.leader).toBe(response.memberId);
    expect(response.members).toEqual([
      { memberId: response.memberId, groupInstanceId: null, metadata: Buffer.from('range') },
    ]);
  });

  it('creates the same ids for the same seed, and a different one for each member', async () => {
    using cluster = new GroupCluster('0.10.2');
    using twin = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    await stabilize(second, first);
    expect((await new TestMember(twin).join()).memberId).toBe(first.memberId);
    expect(second.memberId).not.toBe(first.memberId);
  });

  it('responds when all members have joined, and lists them only for the leader', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    const joining = second.join();
    expect(cluster.groups.describeGroup('g').state).toBe('PreparingRebalance');
    expect(await first.heartbeat()).toBe(27);
    const [ofFirst, ofSecond] = await Promise.all([first.join(), joining]);
    expect(ofFirst).toMatchObject({ generationId: 2, leader: first.memberId });
    expect(memberIds(ofFirst)).toEqual([first.memberId, second.memberId]);
    expect(ofSecond).toMatchObject({ generationId: 2, leader: first.memberId, members: [] });
  });

  it('removes members that have not joined again within the rebalance timeout', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [
      new TestMember(cluster, { rebalanceTimeoutMs: 40 }),
      new TestMember(cluster, { rebalanceTimeoutMs: 40 }),
    ];
    await stabilize(first);
    const response = await second.join();
    expect(response).toMatchObject({ generationId: 2, leader: second.memberId });
    expect(memberIds(response)).toEqual([second.memberId]);
    expect(await first.heartbeat()).toBe(25);
  });

  it('in version 0, waits as long as the longest session timeout', async () => {
    using cluster = new GroupCluster('0.9');
    const version0 = { version: 0, sessionTimeoutMs: 60, rebalanceTimeoutMs: -1 };
    const [first, second] = [new TestMember(cluster, version0), new TestMember(cluster, version0)];
    await first.join();
    await first.sync();
    const keepAlive = setInterval(() => void first.heartbeat(), 10);
    try {
      const response = await second.join();
      expect(response).toMatchObject({ errorCode: 0, generationId: 2 });
      expect(memberIds(response)).toEqual([second.memberId]);
    } finally {
      clearInterval(keepAlive);
    }
  });

  it('elects the protocol that most members prefer among those that all support', async () => {
    using cluster = new GroupCluster('0.10.2');
    const first = new TestMember(cluster, { protocols: ['sticky', 'range', 'robin'] });
    const members = [
      new TestMember(cluster, { protocols: ['robin', 'range'] }),
      new TestMember(cluster, { protocols: ['range', 'robin', 'other'] }),
      new TestMember(cluster, { protocols: ['robin', 'range'] }),
      first,
    ];
    await first.join();
    const responses = await Promise.all(members.map((member) => member.join()));
    // The first member votes for range, because not all support sticky. With two votes each, range wins, because it was
    // voted for first.
    expect(responses.map(({ protocolName }) => protocolName)).toEqual(Array(4).fill('range'));
    const decisive = new TestMember(cluster, { protocols: ['robin', 'range'] });
    const again = await Promise.all([decisive, ...members].map((member) => member.join()));
    expect(again.map(({ protocolName }) => protocolName)).toEqual(Array(5).fill('robin'));
    expect(again.at(-1)?.members?.map(({ metadata }) => metadata?.toString())).toEqual(
      Array(5).fill('robin'),
    );
  });

  it('refuses a member without a common protocol, or of another protocol type', async () => {
    using cluster = new GroupCluster('1.1');
    const member = new TestMember(cluster, { protocols: ['range', 'robin'] });
    await stabilize(member);
    const stranger = new TestMember(cluster);
    expect(await stranger.join({ protocols: ['sticky'] })).toMatchObject({ errorCode: 23, generationId: 0 });
    expect(await stranger.join({ protocolType: 'connect' })).toMatchObject({ errorCode: 23 });
    expect(await stranger.join({ protocols: [] })).toMatchObject({ errorCode: 23 });
    expect(await member.heartbeat()).toBe(0);
  });

  it('refuses the first member of a group if it names no protocol', async () => {
    using cluster = new GroupCluster('3.9');
    const refused = { errorCode: 23, generationId: -1, memberId: '', leader: '', members: [] };
    expect(await new TestMember(cluster).join({ protocols: [] })).toMatchObject(refused);
    expect(await new TestMember(cluster).join({ protocolType: '' })).toMatchObject(refused);
  });

  it('refuses invalid session timeouts, unknown member ids, and the empty group id', async () => {
    using cluster = new GroupCluster('0.10.2', {
      'group.min.session.timeout.ms': '100',
      'group.max.session.timeout.ms': '200',
    });
    const member = new TestMember(cluster);
    expect(await member.join({ sessionTimeoutMs: 99 })).toMatchObject({ errorCode: 26 });
    expect(await member.join({ sessionTimeoutMs: 201 })).toMatchObject({ errorCode: 26 });
    expect(await member.join({ sessionTimeoutMs: 100, memberId: 'who' })).toMatchObject({
      errorCode: 25,
      memberId: 'who',
    });
    expect(cluster.groups.describeGroup('g').state).toBe('Dead');
    expect(await member.join({ sessionTimeoutMs: 100 })).toMatchObject({ errorCode: 0 });
    expect(await member.join({ sessionTimeoutMs: 100, memberId: 'who' })).toMatchObject({ errorCode: 25 });
  });

  it('is refused by a broker that does not coordinate the group', async () => {
    using cluster = new GroupCluster('0.10.2');
    expect(await new TestMember(cluster).join({ broker: 2 })).toMatchObject({ errorCode: 16 });
  });

  it('returns the current generation to an unchanged follower, but the next one to a leader', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    await stabilize(second, first);
    const response = await second.join();
    expect(response).toMatchObject({ errorCode: 0, generationId: 2, leader: first.memberId, members: [] });
    expect(cluster.groups.describeGroup('g').state).toBe('Stable');
    const joining = first.join();
    expect(cluster.groups.describeGroup('g').state).toBe('PreparingRebalance');
    await second.join();
    expect(await joining).toMatchObject({ generationId: 3 });
  });

  it('starts a rebalance for a follower with new metadata', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    await stabilize(second, first);
    const joining = second.join({ metadata: 'other topics' });
    expect(await first.heartbeat()).toBe(27);
    const ofLeader = await first.join();
    await joining;
    expect(ofLeader.members?.map(({ metadata }) => metadata?.toString())).toEqual(['range', 'other topics']);
  });

  it('repeats its response while the group waits for the assignment', async () => {
    using cluster = new GroupCluster('0.10.2');
    const member = new TestMember(cluster);
    const response = await member.join();
    expect(await member.join()).toEqual(response);
  });

  it('sends no response to the earlier of two requests of a member', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster)];
    await stabilize(first);
    await stabilize(second, first);
    const earlier = second.join({ metadata: 'new' });
    const later = second.join({ metadata: 'newer' });
    await expect(earlier).rejects.toThrow('no response');
    const ofLeader = await first.join();
    expect(await later).toMatchObject({ generationId: 3 });
    expect(ofLeader.members?.[1]?.metadata?.toString()).toBe('newer');
  });

  it('lets a member wait longer than its session timeout', async () => {
    using cluster = new GroupCluster('0.10.2');
    const [first, second] = [new TestMember(cluster), new TestMember(cluster, { sessionTimeoutMs: 300 })];
    await stabilize(first);
    const joining = second.join();
    // When another session of 600 ms has expired, one of 300 ms would have expired, too.
    using other = new GroupCluster('0.10.2');
    const measure = new TestMember(other, { sessionTimeoutMs: 600 });
    await stabilize(measure);
    await waitFor(() => other.groups.describeGroup('g').state === 'Empty', WAIT);
    await first.join();
    expect(await joining).toMatchObject({ errorCode: 0, generationId: 2 });
  });
});
