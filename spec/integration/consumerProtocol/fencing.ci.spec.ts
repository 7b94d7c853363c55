import { GROUP_AUTHORIZATION_FAILED } from '../../../lib/kafka/protocol/errorCodes';
import { lostSessions } from '../../support/checker/excuses';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { keywords, withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import { describeGroup, dropHeartbeats, HEARTBEAT, heartbeatsOf } from '../support/consumerProtocol';
import {
  consumerGroup,
  SHORT_CONSUMER_SESSIONS,
  SHORT_SESSION_MS,
  tappedKafka4,
} from '../support/coordinatorOptions';
import { joinTwo, untilLost } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';

/** The last thing that the member did with its partitions, in the order of everything. */
function lastUseBy(member: LocalMember): number {
  return Math.max(...[...member.messages, ...member.timedEventsOf('offsets:committed')].map(({ at }) => at));
}

function refuseSessionTimeout(group: TestGroup, member: LocalMember): void {
  rewriteFor(group, member, 'DescribeConfigs', ({ results }) => ({
    results: results.map((result) => ({ ...result, errorCode: GROUP_AUTHORIZATION_FAILED, configs: [] })),
  }));
}

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka4(kafka, SHORT_CONSUMER_SESSIONS));
  });
  afterAll(() => cluster.stop());

  it("delivers and commits nothing once the brokers' session timeout has passed without a heartbeat", async () => {
    // Its own setting is longer, and does not count.
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ properties: { 'auto.commit.interval.ms': 50, 'session.timeout.ms': 40_000 } }),
    );
    const tap = cluster.taps.of(1);
    const member = await group.join();
    await group.settle();
    expect(member.eventsOf('session:connected')).toMatchObject([{ timeoutMs: SHORT_SESSION_MS }]);
    expect(member.logged.warnings).toContainEqual(
      withKeywords(`session.timeout.ms has no effect … ${SHORT_SESSION_MS}`),
    );
    const heal = dropHeartbeats(group, member);
    const other = await group.join();
    await group.settle(other);

    expect(await untilLost(group, member)).toMatch(
      keywords(`consumer.session.timeout.ms (${SHORT_SESSION_MS})`),
    );
    expect(lastUseBy(member)).toBeLessThan(other.messages[0]?.at ?? 0);
    const commits = tap.requests('OffsetCommit', member.consumerId).length;
    await group.progress(other);
    expect(tap.requests('OffsetCommit', member.consumerId)).toHaveLength(commits);
    expect(member.connector.health().problems).toContainEqual(
      expect.objectContaining({ code: 'NO_SESSION' }),
    );

    heal();
    tap.proxy.cut(); // or the last join would wait for its response
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(member.events.map(({ event }) => event).filter((name) => name.startsWith('session:'))).toEqual(
      ['connected', 'suspended', 'lost', 'connected'].map((state) => `session:${state}`),
    );
  });

  it('assumes 45 s if the coordinator does not tell the session timeout, and warns', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const member = group.prepare();
    refuseSessionTimeout(group, member);
    await member.start();
    expect(member.eventsOf('session:connected')).toMatchObject([{ timeoutMs: 45_000 }]);
    expect(member.logged.warnings).toEqual([
      withKeywords('assumes 45000 … DescribeConfigs … session.timeout.ms'),
    ]);
  });

  it('stops after its own session.timeout.ms if the coordinator does not tell one', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const member = group.prepare({ properties: { 'session.timeout.ms': 1_000 } });
    refuseSessionTimeout(group, member);
    await member.start();
    expect(member.logged.warnings).not.toContainEqual(withKeywords('assumes'));
    const heal = dropHeartbeats(group, member);
    expect(await untilLost(group, member)).toMatch(keywords(' session.timeout.ms (1000)'));
    expect(member.owned).toEqual([]);
    // The next rebalance would empty `owned` too, but as an orderly release.
    expect(member.eventsOf('partitions:lost')).toHaveLength(1);
    expect(member.eventsOf('partitions:released').flatMap(({ partitions }) => partitions)).toEqual([]);
    heal();
  });

  it('delivers nothing once it has kept a revoked partition for max.poll.interval.ms, whatever its heartbeats', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const tap = cluster.taps.of(1);
    const member = await group.join({
      properties: { 'max.poll.interval.ms': 2_000, 'offsets.channel.socket.timeout.ms': 200_000 },
    });
    await group.settle();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const other = await group.join();
    await group.settle(other);

    expect(await untilLost(group, member)).toMatch(keywords('not released … max.poll.interval.ms (2000)'));
    expect(lastUseBy(member)).toBeLessThan(other.messages[0]?.at ?? 0);
    commit.release();
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('loses its partitions when its epoch is fenced, and joins again from nothing', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const [member] = await joinTwo(group);
    const from = heartbeatsOf(group, member).length;
    rewriteFor(group, member, HEARTBEAT, (response, changed) =>
      changed === 0 ? { ...response, memberEpoch: 1_000 } : undefined,
    );
    expect(await untilLost(group, member)).toMatch(keywords('has removed this member … FENCED_MEMBER_EPOCH'));
    await group.settle();

    const [fenced, join] = heartbeatsOf(group, member)
      .slice(from)
      .filter(({ memberEpoch }) => memberEpoch % 1_000 === 0);
    expect(join).toEqual({ ...fenced, memberEpoch: 0, topicPartitions: [] });
    // Kafka 4.0 refuses a member that it still knows, and would otherwise do so until its session ends.
    expect(heartbeatsOf(group, member).some(({ memberEpoch }) => memberEpoch === -1)).toBe(kafka === '4.0.0');
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect((await describeGroup(group)).members).toHaveLength(2);
  });
});
