import { setImmediate as nextTurn } from 'node:timers/promises';

import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { LocalMember } from '../../support/members/LocalMember';
import { useClocksWithoutStalls } from '../../support/withoutStalls';

const TIMEOUT_MS = 3000;

/** Silences the network, and works in turns of this length until the session is lost. Returns the reason. */
async function reasonWith(membership: 'zookeeper' | 'coordinator', turnMs: number): Promise<string> {
  await using cluster = await startCluster({
    kafka: '3.9',
    topics: { t: 1 },
    brokerProperties: { 'group.min.session.timeout.ms': String(TIMEOUT_MS) },
  });
  await using member = await LocalMember.start({
    zookeeperConnect: cluster.zookeeperConnect,
    group: 'g',
    topics: { t: 1 },
    properties: {
      'group.membership': membership,
      'bootstrap.servers': cluster.bootstrapServers,
      'zookeeper.session.timeout.ms': TIMEOUT_MS,
      'session.timeout.ms': TIMEOUT_MS,
      'heartbeat.interval.ms': 100,
    },
  });
  cluster.network.blackHole();
  while (member.eventsOf('session:lost').length === 0) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, turnMs);
    await nextTurn();
  }
  cluster.network.heal();
  cluster.network.drop();
  return member.eventsOf('session:lost')[0]?.error?.message ?? '';
}

describe('the reason for a lost session', () => {
  useClocksWithoutStalls();
  afterEach(() => jest.restoreAllMocks());

  it.each([
    [
      'zookeeper',
      /could not be renewed within its timeout of 3000 ms( \([\d.:]+ no response within \d+ ms\))?\.$/,
    ],
    ['coordinator', /^the coordinator has not confirmed this member/],
  ] as const)(
    'does not blame a busy process that blocks the event loop only briefly (%s)',
    async (kind, reason) => {
      // Node would report the stalls of a busy machine as long turns.
      jest.spyOn(performance, 'eventLoopUtilization').mockImplementation((since) => ({
        idle: 0,
        active: performance.now() - (since?.active ?? 0),
        utilization: 1,
      }));
      expect(await reasonWith(kind, 5)).toMatch(reason);
    },
  );
});

describe('the reason for a session that is lost while the process is suspended', () => {
  afterEach(() => jest.restoreAllMocks());

  it.each(['zookeeper', 'coordinator'] as const)('says that the process did not run (%s)', async (kind) => {
    // Node counts the time between SIGSTOP and SIGCONT as idle.
    jest.spyOn(performance, 'eventLoopUtilization').mockImplementation((since) => ({
      idle: performance.now() - (since?.idle ?? 0),
      active: 0,
      utilization: 0,
    }));
    expect(await reasonWith(kind, TIMEOUT_MS)).toMatch(/because this process did not run for [\d.]+ s/);
  });

  it('says so too if the coordinator is the first to notice', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { membership: 'coordinator' });
    const member = await group.join({ properties: { 'heartbeat.interval.ms': 100 } });
    jest
      .spyOn(performance, 'eventLoopUtilization')
      .mockReturnValue({ idle: 15_000, active: 0, utilization: 0 });
    cluster.failNextRequest({ api: 'Heartbeat', errorCode: 'UNKNOWN_MEMBER_ID' });
    const { error } = await group.until('the loss', () => member.eventsOf('session:lost')[0]);
    expect(error?.message).toContain('from the group, because this process did not run for 15.0 s');
  });
});

describe('the reason for a session that is lost while the event loop is repeatedly blocked', () => {
  it('says that the process was busy if each stall is too long for ZooKeeper heartbeats', async () => {
    expect(await reasonWith('zookeeper', TIMEOUT_MS / 3)).toContain('this process was busy for');
  });
});
