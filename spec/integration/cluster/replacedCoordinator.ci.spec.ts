import { setTimeout as sleep } from 'node:timers/promises';

import { startCluster, type Started } from '../../support/cluster/startCluster';
import { joinAs, untilValue, type Kind } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import type { LocalMember } from '../../support/members/LocalMember';
import { responseOfDeposed } from '../../support/proxy/deposedCoordinator';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import { report } from '../../support/report';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { bootstrapOnKafka4 } from '../support/tappedCluster';

const MEMBERS = [
  ['coordinator', '3.9'],
  ['cooperative-sticky', '3.9'],
  ['consumer', '4'],
] as const;
/** Broker 2 stays healthy. */
const TOPICS = { t: { assignment: [[2], [2]] } };
const MANUAL = { 'auto.commit.enable': false };

useClocksWithoutStalls();

/** Broker 1 coordinates all groups, and broker 2 is its successor. */
function start(kafka: Started['kafka'], brokers = 3): Promise<Started> {
  return startCluster({
    kafka,
    brokers,
    taps: true,
    topics: { __consumer_offsets: { assignment: [[1, 2]] } },
  });
}

async function reader(cluster: Started, group: TestGroup, kind: Kind): Promise<LocalMember> {
  const member = await joinAs(group, kind, 'g', { properties: bootstrapOnKafka4(cluster) });
  await pass(cluster, [member], 'before');
  return member;
}

async function pass(cluster: Started, members: readonly LocalMember[], value: string): Promise<void> {
  cluster.produce(
    't',
    [0, 1].map((partition) => ({ value, partition })),
  );
  await untilValue(members, value);
}

function depose(cluster: Started): void {
  for (const api of ['Heartbeat', 'ConsumerGroupHeartbeat', 'OffsetCommit'] as const) {
    cluster.taps.of(1).rewrite(api, (_, request) => {
      const response = responseOfDeposed(request, cluster.kafka);
      return response === null ? undefined : request.readResponse(api, response);
    });
  }
  cluster.isolateBroker(1);
}

function heartbeatsAt({ taps }: Started, id: number): number {
  const beats = [...taps.of(id).requests('Heartbeat'), ...taps.of(id).requests('ConsumerGroupHeartbeat')];
  // Those without a group only detect Kafka 0.9.
  return beats.filter(({ groupId }) => groupId !== '').length;
}

function lookUpsAt({ taps }: Started, ...ids: readonly number[]): number {
  return ids.flatMap((id) => taps.of(id).requests('FindCoordinator')).length;
}

describe('a coordinator that has been replaced without knowing', () => {
  it.concurrent.each([...MEMBERS, ['coordinator', '0.9']] as const)(
    'does not keep a member that commits nothing (%s, Kafka %s)',
    async (kind, kafka) => {
      await using cluster = await start(kafka);
      await using group = await TestGroup.on(cluster, {
        topics: TOPICS,
        properties: MANUAL,
      });
      const first = await reader(cluster, group, kind);
      depose(cluster);
      await group.until('a heartbeat at the successor', () => heartbeatsAt(cluster, 2) > 0);
      const second = await joinAs(group, kind, 'g');
      await group.until('one partition each', () => first.owned.length === 1 && second.owned.length === 1);
      expect([...first.owned, ...second.owned].sort()).toEqual(['t/0', 't/1']);
    },
  );

  it.concurrent.each([...MEMBERS, ['kafka', '3.9'], ['kafka', '4'], ['groupless', '3.9']] as const)(
    'fails at most one commit (%s, Kafka %s)',
    async (kind, kafka) => {
      await using cluster = await start(kafka);
      await using group = await TestGroup.on(cluster, {
        topics: TOPICS,
        properties: { ...MANUAL, 'offsets.storage': 'kafka' },
      });
      const member = await reader(cluster, group, kind);
      const commits = (): number => cluster.taps.of(1).requests('OffsetCommit').length;
      const before = commits();
      depose(cluster);
      await member.connector.commitOffsets();
      expect(commits() - before).toBeLessThanOrEqual(1);
      expect(cluster.taps.of(2).requests('OffsetCommit')).toHaveLength(1);
    },
  );

  it.concurrent.each(['0.9', '3.9'] as const)(
    'cannot call a member back by naming itself (Kafka %s)',
    async (kafka) => {
      // After a refresh of its metadata, the member would no longer ask that broker.
      const properties = { 'metadata.max.age.ms': 600_000, 'session.timeout.ms': 30_000 };
      await using cluster = await start(kafka, 2);
      await using group = await TestGroup.on(cluster, { topics: TOPICS, properties });
      await reader(cluster, group, 'coordinator');
      depose(cluster);
      await group.until('a heartbeat at the successor', () => heartbeatsAt(cluster, 2) > 0);
      const [heartbeats, lookUps] = [heartbeatsAt(cluster, 1), lookUpsAt(cluster, 1)];
      await group.until('two more checks', () => lookUpsAt(cluster, 1) >= lookUps + 2);
      const atSuccessor = heartbeatsAt(cluster, 2);
      await group.until('more heartbeats', () => heartbeatsAt(cluster, 2) > atSuccessor + 1);
      expect(heartbeatsAt(cluster, 1)).toBe(heartbeats);
    },
  );
});

describe('a coordinator that is only slow', () => {
  it.concurrent.each(MEMBERS)(
    'costs no session, no connection and few look-ups (%s)',
    async (kind, kafka) => {
      const commits = 50;
      const properties = { ...MANUAL, 'offsets.commit.max.retries': 0 };
      await using cluster = await start(kafka);
      await using group = await TestGroup.on(cluster, { topics: TOPICS, properties });
      const member = await reader(cluster, group, kind);
      const tap = cluster.taps.of(1);
      const [before, startMs] = [lookUpsAt(cluster, 2, 3), performance.now()];
      const lookUps = (): number => lookUpsAt(cluster, 2, 3) - before;
      cluster.failNextRequest({ api: 'OffsetCommit', errorCode: 'REQUEST_TIMED_OUT', times: commits });
      for (let n = 0; n < commits; n += 1)
        await expect(member.connector.commitOffsets()).rejects.toThrow('REQUEST_TIMED_OUT');
      await member.connector.commitOffsets();
      const heartbeats = heartbeatsAt(cluster, 1);
      await group.until('another heartbeat', () => heartbeatsAt(cluster, 1) > heartbeats);
      // Each failure causes one for the commits, and at most one for the heartbeats. Periodic checks add a few.
      expect(lookUps()).toBeGreaterThan(commits + 5);
      expect(lookUps()).toBeLessThanOrEqual(2 * commits + Math.ceil((performance.now() - startMs) / 1_000));
      expect(member.eventsOf('partitions:lost')).toEqual([]);
      const used = tap.workOf('member0');
      expect(used.filter((apis) => apis.includes('OffsetCommit'))).toHaveLength(1);
      expect(used.filter((apis) => apis.some((api) => api?.endsWith('Heartbeat')))).toHaveLength(1);
    },
  );
});

describe('a coordinator behind a gateway', () => {
  it.concurrent('keeps its member under another address, until it is really replaced', async () => {
    await using cluster = await start('3.9');
    await using one = await FaultProxy.to(cluster.taps.of(1).proxy);
    await using two = await FaultProxy.to(cluster.taps.of(2).proxy);
    await using group = await TestGroup.on(cluster, { topics: TOPICS, properties: MANUAL });
    const member = await reader(cluster, group, 'coordinator');
    for (const tap of cluster.taps.all)
      tap.rewrite('FindCoordinator', (found) => ({ ...found, port: (found.nodeId === 1 ? one : two).port }));
    const lookUps = lookUpsAt(cluster, 2, 3);
    await group.until('three look-ups', () => lookUpsAt(cluster, 2, 3) >= lookUps + 3);
    const heartbeats = heartbeatsAt(cluster, 1);
    await group.until('another heartbeat', () => heartbeatsAt(cluster, 1) > heartbeats);
    expect(one.openCount).toBe(0);
    depose(cluster);
    await group.until('a heartbeat at the successor', () => heartbeatsAt(cluster, 2) > 0);
    await pass(cluster, [member], 'after');
    expect(member.errors).toEqual([]);
  });
});

describe('a coordinator whose host has vanished', () => {
  it.concurrent.each(MEMBERS)('does not hold up the rejoin (%s)', async (kind, kafka) => {
    // A member that waits for one of these timeouts waits for longer than the spec.
    const properties = {
      'socket.timeout.ms': 600_000,
      'offsets.channel.socket.timeout.ms': 600_000,
      // With Kafka 4's protocol, this ends the session before the brokers' 45 s.
      'max.poll.interval.ms': kind === 'consumer' ? 10_000 : 600_000,
    };
    await using cluster = await start(kafka);
    await using group = await TestGroup.on(cluster, { topics: TOPICS, properties });
    const member = await reader(cluster, group, kind);
    cluster.taps.of(1).proxy.blackHole();
    await group.until('the end of the session', () => member.eventsOf('partitions:lost').length > 0);
    await sleep(2_000); // so that the rejoin is told the old address
    cluster.isolateBroker(1);
    const readyMs = performance.now();
    await pass(cluster, [member], 'after');
    report(`${kind}: read again ${Math.round(performance.now() - readyMs)} ms after the successor was ready`);
    expect(member.errors).toEqual([]);
  });
});
