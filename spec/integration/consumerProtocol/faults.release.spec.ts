import { setTimeout as delay } from 'node:timers/promises';

import * as codes from '../../../lib/kafka/protocol/errorCodes';
import { UNKNOWN_SERVER_ERROR } from '../../../lib/kafka/protocol/errorNames';
import { uncommitted } from '../../support/checker/excuses';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { FLAWLESS } from '../../support/group/TestGroup';
import { keywords, withKeywords } from '../../support/keywords';
import type { ResponseFields } from '../../support/proxy/kafkaFrames';
import { commitWhileJoining } from '../support/commitWhileJoining';
import { HEARTBEAT, LATEST, useKafka4 } from '../support/ConsumerScene';

type Heartbeat = ResponseFields<typeof HEARTBEAT>;

const countIn = ({ assignment }: Heartbeat): number | undefined =>
  assignment?.topicPartitions.flatMap(({ partitions }) => partitions).length;

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  const newScene = useKafka4(kafka);

  it('commits after each message without an error while five members join', async () => {
    await using scene = await newScene({
      partitions: 6,
      load: false,
      properties: { 'auto.commit.enable': false },
    });
    expect([await commitWhileJoining(scene), scene.lost]).toEqual([FLAWLESS, []]);
  });

  it('releases no partition before a commit with a stale epoch has been repeated', async () => {
    await using scene = await newScene({ properties: { 'auto.commit.enable': false } });
    const { group, tap } = scene;
    const member = await scene.join();
    await group.settle();
    const [first, second] = [1, 2].map(() => tap.hold('OffsetCommit', member.consumerId));
    const committing = member.connector.commitOffsets();
    await first?.arrived;
    const joining = scene.join();
    await group.until('the stop', () => member.owned.length === 2);
    first?.release(codes.STALE_MEMBER_EPOCH);
    await second?.arrived;
    expect(await scene.listedBy(member)).toBe(4);
    second?.release();
    await committing;
    await group.settle(member, await joining);
    // The third renews the offsets of the released partitions.
    expect([tap.requests('OffsetCommit', member.consumerId).length, scene.lost]).toEqual([3, []]);
  });

  it('does not repeat a commit with a stale epoch after it has lost its partitions and joined again', async () => {
    await using scene = await newScene({ properties: { 'auto.commit.enable': false } });
    const { group, tap } = scene;
    const member = await scene.join();
    await group.settle();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const committing = member.connector.commitOffsets().catch((error: unknown) => error);
    await commit.arrived;
    await scene.expel(member);
    expect(await scene.untilLost(member)).toMatch(keywords('UNKNOWN_MEMBER_ID'));
    await group.until('the next session', () => member.eventsOf('session:connected').length === 2);
    commit.release(codes.STALE_MEMBER_EPOCH);
    expect(await committing).toMatchObject({ code: 'COMMIT_FAILED' });
    await group.settle();
    expect(tap.requests('OffsetCommit', member.consumerId)).toHaveLength(1);
  });

  it('starts at the committed offsets although it is first told that its epoch is stale', async () => {
    await using scene = await newScene({
      load: false,
      properties: { ...LATEST, 'offsets.channel.backoff.ms': 10, 'offsets.commit.max.retries': 1 },
    });
    const first = await scene.join();
    const before = await scene.received(await scene.write('a'));
    await scene.group.leave(first);
    const values = [...before, ...(await scene.write('b'))];
    const member = scene.prepare();
    const stale = scene.rewrite(member, 'OffsetFetch', (_, changed) => {
      if (changed === 3 || scene.heartbeatsOf(member).length === 0) return undefined;
      return { errorCode: codes.STALE_MEMBER_EPOCH, topics: [] };
    });
    await member.start();
    expect([await scene.received(values), stale.count]).toEqual([values, 3]);
  });

  it.each(['revokes', 'confirms the release', 'assigns'])(
    'keeps its session when the response is lost that %s',
    async (step) => {
      await using scene = await newScene();
      const { group, tap } = scene;
      const owner = await scene.join();
      await group.settle();
      const { groupEpoch } = await scene.describe();
      const newcomer = scene.prepare();
      const lost = scene.rewrite(step === 'assigns' ? newcomer : owner, HEARTBEAT, (response, changed) => {
        const isDue =
          countIn(response) === 2 && (step === 'revokes') === (response.memberEpoch === groupEpoch);
        if (changed > 0 || !isDue) return undefined;
        tap.proxy.cut();
        return response;
      });
      await newcomer.start();
      await group.settle();
      expect([lost.count, await group.flaws()]).toEqual([1, FLAWLESS]);
      expect([owner, newcomer].flatMap((member) => member.eventsOf('session:lost'))).toEqual([]);
    },
  );

  it('is in the group only once when the response to its join is lost', async () => {
    await using scene = await newScene();
    const member = scene.prepare();
    const join = scene.tap.hold(HEARTBEAT, member.consumerId);
    const starting = member.start();
    await join.arrived;
    scene.tap.proxy.cut();
    await scene.group.settle(await starting);
    expect((await scene.describe()).members).toHaveLength(1);
  });

  it.each([
    ['is loading', codes.COORDINATOR_LOAD_IN_PROGRESS, 4],
    ['cannot convert the group yet', UNKNOWN_SERVER_ERROR, 2],
  ])('gets its streams only with its partitions while the coordinator %s', async (_, errorCode, times) => {
    await using scene = await newScene({
      load: false,
      properties: { ...LATEST, 'rebalance.max.retries': 1 },
    });
    const member = scene.prepare();
    scene.rewrite(member, HEARTBEAT, (_, changed) => (changed < times ? { errorCode } : undefined));
    await member.start();
    expect([member.owned.length, member.logged.warnings]).toEqual([4, []]);
  });

  it.each([
    [codes.GROUP_AUTHORIZATION_FAILED, 'GROUP_AUTHORIZATION_FAILED … from the broker … Read permission'],
    [codes.GROUP_MAX_SIZE_REACHED, 'from the broker … group.consumer.max.size'],
    [codes.INVALID_REQUEST, 'INVALID_REQUEST … from the broker'],
  ])("rejects with the broker's message when its join gets error %s", async (errorCode, text) => {
    await using scene = await newScene({ load: false });
    const member = scene.prepare();
    scene.rewrite(member, HEARTBEAT, () => ({ errorCode, errorMessage: 'from the broker' }));
    await expect(member.start()).rejects.toMatchObject({ code: 'BROKER_ERROR', message: withKeywords(text) });
    expect((await scene.describe()).members).toEqual([]);
  });

  it('rejects an assignor that the brokers do not have, and names theirs', async () => {
    await using scene = await newScene({ load: false, properties: { 'group.remote.assignor': 'sticky' } });
    await expect(scene.join()).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: withKeywords('UNSUPPORTED_ASSIGNOR … uniform … group.remote.assignor'),
    });
  });

  it('warns once, and keeps its partitions, while its heartbeats are refused for less than a session', async () => {
    await using scene = await newScene();
    const member = await scene.join();
    scene.rewrite(member, HEARTBEAT, (_, changed) =>
      changed < 3 ? { errorCode: codes.GROUP_AUTHORIZATION_FAILED } : undefined,
    );
    await scene.group.until('the recovery', () => member.eventsOf('session:connected').length === 2);
    expect(member.logged.warnings.filter((text) => text.includes('refused a heartbeat'))).toHaveLength(1);
    expect([await scene.group.flaws(), scene.lost]).toEqual([FLAWLESS, []]);
  });

  it('leaves the group while a message takes longer than max.poll.interval.ms, and returns afterwards', async () => {
    await using scene = await newScene();
    const { group } = scene;
    const work = scene.gate();
    const other = await scene.join();
    const slow = await scene.join({
      handle: () => work.opened,
      properties: { 'max.poll.interval.ms': 2_000 },
    });
    await group.settle(other);
    await group.until('the leave', async () => (await scene.describe()).members.length === 1);
    expect(slow.logged.warnings).toContainEqual(withKeywords('no stream … max.poll.interval.ms (2000)'));
    work.open();
    await group.settle();
    group.excuse(uncommitted(slow.messages.slice(0, 1), new Map()));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it.each(['DescribeConfigs', 'ConsumerGroupDescribe', HEARTBEAT, 'OffsetFetch', 'ListOffsets'] as const)(
    'leaves no member behind when it is shut down while its first %s has no response',
    async (api) => {
      await using scene = await newScene({ load: false });
      const member = scene.prepare();
      const held = scene.tap.hold(api, member.consumerId);
      const starting = member.start();
      await held.arrived;
      await member.stop();
      await starting;
      expect((await scene.describe()).members).toEqual([]);
    },
  );

  it('leaves no member behind when it is shut down while a heartbeat has no response', async () => {
    await using scene = await newScene();
    const member = await scene.join();
    await scene.tap.hold(HEARTBEAT, member.consumerId).arrived;
    await member.stop();
    expect((await scene.describe()).members).toEqual([]);
  });

  it('leaves no member behind, and repeats nothing, when it is shut down at any moment of a rebalance', async () => {
    await using scene = await newScene();
    const { group } = scene;
    const staying = await scene.join();
    for (const ms of [0, 1, 2, 4, 8, 16, 32, 64, 100, 150, 200, 300]) {
      const member = scene.prepare();
      const starting = member.start();
      await delay(ms);
      await group.leave(member);
      await starting;
      expect((await scene.describe()).members).toMatchObject([{ clientId: staying.consumerId }]);
    }
    await group.settle();
    expect([await group.flaws(), scene.lost]).toEqual([FLAWLESS, []]);
  });
});
