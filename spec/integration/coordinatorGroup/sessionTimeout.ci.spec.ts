import type { ConnectorConfig } from '../../../lib';
import type { Generation } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import type { BrokerProperties } from '../../support/cluster/TestCluster';
import { GROUP_G, numbered, untilReceived } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { COOPERATIVE } from '../support/coordinatorOptions';

const DEFAULT_SESSION = { 'session.timeout.ms': undefined };
const MAX = 'group.max.session.timeout.ms';

const timeoutsOf = (member: LocalMember): number[] =>
  member.eventsOf('session:connected').map(({ timeoutMs }) => timeoutMs);

describe('a member without session.timeout.ms', () => {
  it.concurrent.each<[Generation, BrokerProperties, number[]]>([
    ['4', {}, [45_000]],
    ['0.9', {}, [30_000]],
    ['3.9', { [MAX]: '30000' }, [45_000, 10_000]],
    ['0.9', { [MAX]: '15000' }, [30_000, 10_000]],
  ])(
    'on Kafka %s with %j requests %j, and reads without a warning',
    async (kafka, brokerProperties, requested) => {
      await using cluster = await startCluster({ kafka, brokerProperties, taps: true });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
      cluster.produce('t', numbered(3));
      const member = await group.join({ properties: DEFAULT_SESSION });
      await member.untilReceived(3);
      const joins = cluster.taps.of(1).requests('JoinGroup');
      expect([...new Set(joins.map(({ sessionTimeoutMs }) => sessionTimeoutMs))]).toEqual(requested);
      expect([timeoutsOf(member), member.logged.warnings]).toEqual([requested.slice(-1), []]);
    },
  );

  it.concurrent(
    'requests the default again after the brokers have refused the shorter timeout too',
    async () => {
      await using cluster = await startCluster({ kafka: '3.9' });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1, u: 1 } });
      const member = await group.join({ topics: { t: 1 }, properties: DEFAULT_SESSION });
      const refusal = { api: 'JoinGroup', errorCode: 'INVALID_SESSION_TIMEOUT' } as const;
      cluster.failNextRequest(refusal);
      cluster.failNextRequest(refusal);
      cluster.failNextRequest({ api: 'Heartbeat', errorCode: 'UNKNOWN_MEMBER_ID' });
      await group.until('a new session', () => timeoutsOf(member).length === 2);
      expect(timeoutsOf(member)).toEqual([45_000, 45_000]);
      expect(member.eventsOf('rebalance:failed')).toHaveLength(1);
    },
  );

  it.concurrent(
    'stops reading after the shorter timeout, if it has kept its partitions from a longer session',
    async () => {
      await using cluster = await startCluster({ kafka: '3.9', taps: true });
      await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1, u: 1 } });
      const member = await group.join({
        name: 'member',
        topics: { t: 1 },
        properties: { ...COOPERATIVE, ...DEFAULT_SESSION },
      });
      cluster.failNextRequest({ api: 'JoinGroup', errorCode: 'INVALID_SESSION_TIMEOUT' });
      await member.connector.addMessageStreams({ u: 1 });
      const restore = cluster.taps.of(1).drop('Heartbeat', 'member');
      // This wait is shorter than the session of 45 s.
      const { error } = await waitFor(() => member.eventsOf('session:lost')[0], { description: 'the loss' });
      restore();
      expect(error?.message).toContain('session.timeout.ms (10000)');
    },
  );
});

it.concurrent.each<Partial<ConnectorConfig>>([
  { 'session.timeout.ms': 45_000 },
  { ...DEFAULT_SESSION, 'heartbeat.interval.ms': 10_000 },
])('a member with %j requests no shorter session than the brokers have refused', async (properties) => {
  await using cluster = await startCluster({ kafka: '3.9', brokerProperties: { [MAX]: '30000' } });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
  const joining = group.join({ properties: { ...properties, 'rebalance.max.retries': 1 } });
  await expect(joining).rejects.toMatchObject({ message: withKeywords(`session.timeout.ms=45000 … ${MAX}`) });
});

it.concurrent(
  'a static member that stops between two rounds expires, even if max.poll.interval.ms is below its session',
  async () => {
    const brokerProperties = { 'group.min.session.timeout.ms': '1000' };
    await using cluster = await startCluster({ kafka: '3.9', brokerProperties });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 4 } });
    const join = (id: string): Promise<LocalMember> =>
      group.join({
        properties: {
          ...COOPERATIVE,
          'group.instance.id': id,
          'session.timeout.ms': 4_000,
          'max.poll.interval.ms': 2_000,
        },
      });
    const leader = await join('leader');
    const stopping = await join('stopping');
    await group.settle(leader, stopping);
    stopping.connector.on('partitions:released', () => void stopping.stop());
    const running = [leader, ...(await Promise.all([join('third'), join('fourth')]))];
    await group.until('the stop', () => stopping.connector.state === 'closed');
    cluster.produce('t', numbered(40));
    await untilReceived(running, numbered(40));
    expect(cluster.describeGroup(group.name).members).toHaveLength(3);
  },
);
