import { setTimeout as delay } from 'node:timers/promises';

import * as codes from '../../../lib/kafka/protocol/errorCodes';
import { UNKNOWN_SERVER_ERROR } from '../../../lib/kafka/protocol/errorNames';
import { uncommitted } from '../../support/checker/excuses';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { keywords, withKeywords } from '../../support/keywords';
import type { ResponseFields } from '../../support/proxy/kafkaFrames';
import { commitWhileJoining } from '../support/commitWhileJoining';
import { describeGroup, expel, HEARTBEAT, heartbeatsOf, listedBy } from '../support/consumerProtocol';
import { consumerGroup, LATEST, tappedKafka4 } from '../support/coordinatorOptions';
import { gate } from '../support/gate';
import { produceToEach, untilLost, untilValues } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { lostIn } from '../support/partitionLists';

type Heartbeat = ResponseFields<typeof HEARTBEAT>;

const countIn = ({ assignment }: Heartbeat): number | undefined =>
  assignment?.topicPartitions.flatMap(({ partitions }) => partitions).length;

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka4(kafka));
  });
  afterAll(() => cluster.stop());

  it('commits after each message without an error while five members join', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ partitions: 6, load: false, properties: { 'auto.commit.enable': false } }),
    );
    expect([await commitWhileJoining(group), lostIn(group)]).toEqual([FLAWLESS, []]);
  });

  it('releases no partition before a commit with a stale epoch has been repeated', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ properties: { 'auto.commit.enable': false } }),
    );
    const tap = cluster.taps.of(1);
    const member = await group.join();
    await group.settle();
    const [first, second] = [1, 2].map(() => tap.hold('OffsetCommit', member.consumerId));
    const committing = member.connector.commitOffsets();
    await first?.arrived;
    const joining = group.join();
    await group.until('the stop', () => member.owned.length === 2);
    first?.release(codes.STALE_MEMBER_EPOCH);
    await second?.arrived;
    expect(await listedBy(group, member)).toBe(4);
    second?.release();
    await committing;
    await group.settle(member, await joining);
    // The third refreshes the offsets of the released partitions.
    expect([tap.requests('OffsetCommit', member.consumerId).length, lostIn(group)]).toEqual([3, []]);
  });

  it('does not repeat a commit with a stale epoch after it has lost its partitions and joined again', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ properties: { 'auto.commit.enable': false } }),
    );
    const tap = cluster.taps.of(1);
    const member = await group.join();
    await group.settle();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const committing = member.connector.commitOffsets().catch((error: unknown) => error);
    await commit.arrived;
    await expel(group, member);
    expect(await untilLost(group, member)).toMatch(keywords('UNKNOWN_MEMBER_ID'));
    await group.until('the next session', () => member.eventsOf('session:connected').length === 2);
    commit.release(codes.STALE_MEMBER_EPOCH);
    expect(await committing).toMatchObject({ code: 'COMMIT_FAILED' });
    await group.settle();
    expect(tap.requests('OffsetCommit', member.consumerId)).toHaveLength(1);
  });

  it('starts at the committed offsets although it is first told that its epoch is stale', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({
        load: false,
        properties: { ...LATEST, 'offsets.channel.backoff.ms': 10, 'offsets.commit.max.retries': 1 },
      }),
    );
    const first = await group.join();
    const before = await untilValues(group, await produceToEach(group, 'a'));
    await group.leave(first);
    const values = [...before, ...(await produceToEach(group, 'b'))];
    const member = group.prepare();
    const stale = rewriteFor(group, member, 'OffsetFetch', (_, changed) => {
      if (changed === 3 || heartbeatsOf(group, member).length === 0) return undefined;
      return { errorCode: codes.STALE_MEMBER_EPOCH, topics: [] };
    });
    await member.start();
    expect([await untilValues(group, values), stale.count]).toEqual([values, 3]);
  });

  it.each(['revokes', 'confirms the release', 'assigns'])(
    'keeps its session when the response is lost that %s',
    async (step) => {
      await using group = await TestGroup.on(cluster, consumerGroup());
      const tap = cluster.taps.of(1);
      const owner = await group.join();
      await group.settle();
      const { groupEpoch } = await describeGroup(group);
      const newcomer = group.prepare();
      const lost = rewriteFor(
        group,
        step === 'assigns' ? newcomer : owner,
        HEARTBEAT,
        (response, changed) => {
          const isDue =
            countIn(response) === 2 && (step === 'revokes') === (response.memberEpoch === groupEpoch);
          if (changed > 0 || !isDue) return undefined;
          tap.proxy.cut();
          return response;
        },
      );
      await newcomer.start();
      await group.settle();
      expect([lost.count, await group.flaws()]).toEqual([1, FLAWLESS]);
      expect([owner, newcomer].flatMap((member) => member.eventsOf('session:lost'))).toEqual([]);
    },
  );

  it('is in the group only once when the response to its join is lost', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const tap = cluster.taps.of(1);
    const member = group.prepare();
    const join = tap.hold(HEARTBEAT, member.consumerId);
    const starting = member.start();
    await join.arrived;
    tap.proxy.cut();
    await group.settle(await starting);
    expect((await describeGroup(group)).members).toHaveLength(1);
  });

  it.each([
    ['is loading', codes.COORDINATOR_LOAD_IN_PROGRESS, 4],
    ['cannot convert the group yet', UNKNOWN_SERVER_ERROR, 2],
  ])('gets its streams only with its partitions while the coordinator %s', async (_, errorCode, times) => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, properties: { ...LATEST, 'rebalance.max.retries': 1 } }),
    );
    const member = group.prepare();
    rewriteFor(group, member, HEARTBEAT, (_, changed) => (changed < times ? { errorCode } : undefined));
    await member.start();
    expect([member.owned.length, member.logged.warnings]).toEqual([4, []]);
  });

  it.each([
    [codes.GROUP_AUTHORIZATION_FAILED, 'GROUP_AUTHORIZATION_FAILED … from the broker … Read permission'],
    [codes.GROUP_MAX_SIZE_REACHED, 'from the broker … group.consumer.max.size'],
    [codes.INVALID_REQUEST, 'INVALID_REQUEST … from the broker'],
  ])("rejects with the broker's message when its join gets error %s", async (errorCode, text) => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const member = group.prepare();
    rewriteFor(group, member, HEARTBEAT, () => ({ errorCode, errorMessage: 'from the broker' }));
    await expect(member.start()).rejects.toMatchObject({ code: 'BROKER_ERROR', message: withKeywords(text) });
    expect((await describeGroup(group)).members).toEqual([]);
  });

  it('rejects an assignor that the brokers do not have, and names theirs', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, properties: { 'group.remote.assignor': 'sticky' } }),
    );
    await expect(group.join()).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: withKeywords('UNSUPPORTED_ASSIGNOR … uniform … group.remote.assignor'),
    });
  });

  it('warns once, and keeps its partitions, while its heartbeats are refused for less than a session', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const member = await group.join();
    rewriteFor(group, member, HEARTBEAT, (_, changed) =>
      changed < 3 ? { errorCode: codes.GROUP_AUTHORIZATION_FAILED } : undefined,
    );
    await group.until('the recovery', () => member.eventsOf('session:connected').length === 2);
    expect(member.logged.warnings.filter((text) => text.includes('refused a heartbeat'))).toHaveLength(1);
    expect([await group.flaws(), lostIn(group)]).toEqual([FLAWLESS, []]);
  });

  it('leaves the group while a message takes longer than max.poll.interval.ms, and returns afterwards', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    using work = gate();
    const other = await group.join();
    const slow = await group.join({
      handle: () => work.opened,
      properties: { 'max.poll.interval.ms': 2_000 },
    });
    await group.settle(other);
    await group.until('the leave', async () => (await describeGroup(group)).members.length === 1);
    expect(slow.logged.warnings).toContainEqual(withKeywords('no stream … max.poll.interval.ms (2000)'));
    work.open();
    await group.settle();
    group.excuse(uncommitted(slow.messages.slice(0, 1), new Map()));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it.each(['DescribeConfigs', 'ConsumerGroupDescribe', HEARTBEAT, 'OffsetFetch', 'ListOffsets'] as const)(
    'leaves no member behind when it is shut down while its first %s has no response',
    async (api) => {
      await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
      const tap = cluster.taps.of(1);
      const member = group.prepare();
      const held = tap.hold(api, member.consumerId);
      const starting = member.start();
      await held.arrived;
      await member.stop();
      await starting;
      expect((await describeGroup(group)).members).toEqual([]);
    },
  );

  it('leaves no member behind when it is shut down while a heartbeat has no response', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const tap = cluster.taps.of(1);
    const member = await group.join();
    await tap.hold(HEARTBEAT, member.consumerId).arrived;
    await member.stop();
    expect((await describeGroup(group)).members).toEqual([]);
  });

  it('leaves no member behind, and repeats nothing, when it is shut down at any moment of a rebalance', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const staying = await group.join();
    for (const ms of [0, 1, 2, 4, 8, 16, 32, 64, 100, 150, 200, 300]) {
      const member = group.prepare();
      const starting = member.start();
      await delay(ms);
      await group.leave(member);
      await starting;
      expect((await describeGroup(group)).members).toMatchObject([{ clientId: staying.consumerId }]);
    }
    await group.settle();
    expect([await group.flaws(), lostIn(group)]).toEqual([FLAWLESS, []]);
  });
});
