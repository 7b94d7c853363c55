import { GROUP_AUTHORIZATION_FAILED } from '../../../lib/kafka/protocol/errorCodes';
import { lostSessions } from '../../support/checker/excuses';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { FLAWLESS } from '../../support/group/TestGroup';
import { keywords, withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import {
  HEARTBEAT,
  SHORT_SESSION_MS,
  SHORT_SESSIONS,
  useKafka4,
  type ConsumerScene,
} from '../support/ConsumerScene';

/** The last thing that the member did with its partitions, in the order of everything. */
function lastUseBy(member: LocalMember): number {
  return Math.max(...[...member.messages, ...member.timedEventsOf('offsets:committed')].map(({ at }) => at));
}

function refuseSessionTimeout(scene: ConsumerScene, member: LocalMember): void {
  scene.rewrite(member, 'DescribeConfigs', ({ results }) => ({
    results: results.map((result) => ({ ...result, errorCode: GROUP_AUTHORIZATION_FAILED, configs: [] })),
  }));
}

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  const newScene = useKafka4(kafka, SHORT_SESSIONS);

  it("delivers and commits nothing once the brokers' session timeout has passed without a heartbeat", async () => {
    // Its own setting is longer, and does not count.
    await using scene = await newScene({
      properties: { 'auto.commit.interval.ms': 50, 'session.timeout.ms': 40_000 },
    });
    const { group, tap } = scene;
    const member = await scene.join();
    await group.settle();
    expect(member.eventsOf('session:connected')).toMatchObject([{ timeoutMs: SHORT_SESSION_MS }]);
    expect(member.logged.warnings).toContainEqual(
      withKeywords(`session.timeout.ms has no effect … ${SHORT_SESSION_MS}`),
    );
    const heal = scene.dropHeartbeats(member);
    const other = await scene.join();
    await group.settle(other);

    expect(await scene.untilLost(member)).toMatch(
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
    await using scene = await newScene({ load: false });
    const member = scene.prepare();
    refuseSessionTimeout(scene, member);
    await member.start();
    expect(member.eventsOf('session:connected')).toMatchObject([{ timeoutMs: 45_000 }]);
    expect(member.logged.warnings).toEqual([
      withKeywords('assumes 45000 … DescribeConfigs … session.timeout.ms'),
    ]);
  });

  it('stops after its own session.timeout.ms if the coordinator does not tell one', async () => {
    await using scene = await newScene({ load: false });
    const member = scene.prepare({ properties: { 'session.timeout.ms': 1_000 } });
    refuseSessionTimeout(scene, member);
    await member.start();
    expect(member.logged.warnings).not.toContainEqual(withKeywords('assumes'));
    scene.dropHeartbeats(member);
    expect(await scene.untilLost(member)).toMatch(keywords(' session.timeout.ms (1000)'));
    expect(member.owned).toEqual([]);
  });

  it('delivers nothing once it has kept a revoked partition for max.poll.interval.ms, whatever its heartbeats', async () => {
    await using scene = await newScene();
    const { group, tap } = scene;
    const member = await scene.join({
      properties: { 'max.poll.interval.ms': 2_000, 'offsets.channel.socket.timeout.ms': 200_000 },
    });
    await group.settle();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const other = await scene.join();
    await group.settle(other);

    expect(await scene.untilLost(member)).toMatch(keywords('not released … max.poll.interval.ms (2000)'));
    expect(lastUseBy(member)).toBeLessThan(other.messages[0]?.at ?? 0);
    commit.release();
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('loses its partitions when its epoch is fenced, and joins again from nothing', async () => {
    await using scene = await newScene();
    const { group } = scene;
    const [member] = await scene.pair();
    const from = scene.heartbeatsOf(member).length;
    scene.rewrite(member, HEARTBEAT, (response, changed) =>
      changed === 0 ? { ...response, memberEpoch: 1_000 } : undefined,
    );
    expect(await scene.untilLost(member)).toMatch(keywords('has removed this member … FENCED_MEMBER_EPOCH'));
    await group.settle();

    const [fenced, join] = scene
      .heartbeatsOf(member)
      .slice(from)
      .filter(({ memberEpoch }) => memberEpoch % 1_000 === 0);
    expect(join).toEqual({ ...fenced, memberEpoch: 0, topicPartitions: [] });
    // Kafka 4.0 refuses a member that it still knows, and would otherwise do so until its session ends.
    expect(scene.heartbeatsOf(member).some(({ memberEpoch }) => memberEpoch === -1)).toBe(kafka === '4.0.0');
    group.excuse(lostSessions(member));
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect((await scene.describe()).members).toHaveLength(2);
  });
});
