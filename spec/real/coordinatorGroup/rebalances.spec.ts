// Rebalances on real brokers, with late responses, buffered messages and members that subscribe differently.
import { setTimeout as delay } from 'node:timers/promises';

import {
  ILLEGAL_GENERATION,
  REBALANCE_IN_PROGRESS,
  UNKNOWN_MEMBER_ID,
} from '../../../lib/kafka/protocol/errorCodes';
import { visitGroup } from '../../interop/support/visitGroup';
import { disorderOf } from '../../support/checker/deliveries';
import { LOADED, type LoadedGroup } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';
import { ByteWriter } from '../../support/produce/bytes';
import { cluster, COORDINATORS, LONG_SESSION, tap, useTappedBroker } from '../support/coordinators';

/** The member must still be waiting when the tap releases the response to its commit. */
const LONG_COMMIT_TIMEOUT = { ...LONG_SESSION, 'offsets.channel.socket.timeout.ms': 90_000 };
const WATCHFUL = { ...LONG_SESSION, 'metadata.max.age.ms': 1_000 };
const BEYOND_SESSION_MS = 8_000;
const BACKLOG_SENDS = 100;

const generationOf = (client: string): number => tap.requests('Heartbeat', client).at(-1)?.generationId ?? 0;

async function untilHeartbeats(group: LoadedGroup, client: string): Promise<void> {
  const before = tap.requests('Heartbeat', client).length;
  await group.until('two more heartbeats', () => tap.requests('Heartbeat', client).length >= before + 2);
}

describe.each(COORDINATORS)('a rebalance on Kafka %s', (kafka) => {
  useTappedBroker(kafka);
  const hasRebalanceTimeout = kafka !== '0.9.0.1';
  const requiresMemberId = !/^[01]\./.test(kafka);

  it('goes on when an open commit is refused, and does not repeat it', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const first = await group.join({ name: 'open', properties: LONG_COMMIT_TIMEOUT });
    await group.settle(first);
    const before = tap.requests('OffsetCommit', 'open').length;
    const held = tap.hold('OffsetCommit', 'open');
    const commit = first.connector.commitOffsets().catch((error: unknown) => error);
    await held.arrived;
    const rebalances = first.eventsOf('rebalance:started').length;
    const joining = group.join({ properties: LONG_SESSION });
    await group.until('the rebalance', () => first.eventsOf('rebalance:started').length > rebalances);
    // The rebalance has a commit of its own. The broker stores both: only the responses are changed.
    tap.hold('OffsetCommit', 'open').release(ILLEGAL_GENERATION);
    held.release(REBALANCE_IN_PROGRESS);
    await group.settle(first, await joining);
    expect(await commit).toMatchObject({
      code: 'COMMIT_FAILED',
      message: expect.stringContaining('is rebalancing') as string,
    });
    const generations = tap
      .requests('OffsetCommit', 'open')
      .slice(before)
      .map((one) => one.generationIdOrMemberEpoch);
    expect(generations.filter((one) => one === generations[0])).toHaveLength(2);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('follows when a topic grows that the leader does not read', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    await using growing = await TestGroup.on(cluster, LOADED);
    const leader = await group.join({ properties: WATCHFUL });
    const follower = await growing.join({
      name: 'follower',
      properties: { ...WATCHFUL, 'group.id': group.name },
    });
    await growing.settle(follower);
    await growing.addPartitions(8);
    await growing.settle(follower);
    await group.settle(leader);
    expect(tap.requests('SyncGroup', 'follower').flatMap(({ assignments }) => assignments)).toEqual([]);
    expect([await group.flaws(), await growing.flaws()]).toEqual([FLAWLESS, FLAWLESS]);
  });

  it('drops buffered messages and open fetches, also of partitions that come straight back', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const before = tap.requests('Produce').length;
    await group.until('a backlog', () => tap.requests('Produce').length > before + BACKLOG_SENDS);
    let isSlow = true;
    const first = await group.join({
      name: 'buffered',
      properties: LONG_SESSION,
      handle: () => isSlow && delay(300),
    });
    await first.untilReceived(1);
    const second = await group.join({ properties: LONG_SESSION });
    isSlow = false;
    await group.settle(first, second);

    const held = tap.hold('Fetch', 'buffered');
    await held.arrived;
    await second.stop();
    await group.until('the return of the partitions', () => first.owned.length === 6);
    held.release();
    await group.settle(first);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(disorderOf([...first.messages, ...second.messages].sort((a, b) => a.at - b.at))).toEqual([]);
  });

  if (hasRebalanceTimeout) {
    it('keeps a member whose listener takes longer than the session timeout', async () => {
      await using group = await TestGroup.on(cluster, LOADED);
      const slow = group.prepare({ name: 'listening' });
      let work: Promise<void> | undefined;
      slow.connector.setConsumerRebalanceListener({
        beforeReleasingPartitions: (owned) =>
          owned.size > 0 ? (work ??= delay(BEYOND_SESSION_MS)) : undefined,
      });
      await group.settle(await slow.start());
      expect(work).toBeUndefined();
      const syncs = tap.requests('SyncGroup', 'listening');
      const { memberId, generationId = 0 } = syncs.at(-1) ?? {};
      await group.settle(slow, await group.join({ properties: LONG_SESSION }));
      expect(work).toBeDefined();
      expect(tap.requests('SyncGroup', 'listening').slice(syncs.length)).toMatchObject([
        { memberId, generationId: generationId + 1 },
      ]);
      expect(slow.eventsOf('session:lost')).toEqual([]);
      expect(await group.flaws()).toEqual(FLAWLESS);
    });
  }

  if (requiresMemberId) {
    it('uses the member id of a late response, although the topics of the filter have changed', async () => {
      await using group = await TestGroup.on(cluster, LOADED);
      const held = tap.hold('JoinGroup', 'new');
      const filter = { whitelist: `${group.topic},late` };
      const member = group.prepare({ name: 'new', filter, properties: WATCHFUL });
      const starting = member.start();
      await held.arrived;
      await cluster.createTopic('late');
      held.release();
      await starting;
      const other = await group.join({ properties: LONG_SESSION });
      await group.until(
        'partitions for both',
        () => member.owned.includes('late/0') && other.owned.length === 3,
      );
      const [first, ...later] = tap.requests('JoinGroup', 'new').map(({ memberId }) => memberId);
      expect([first, ...new Set(later)]).toEqual(['', expect.stringMatching(/^new-/)]);
      expect(await group.flaws()).toEqual(FLAWLESS);
    });
  }

  // The other request ends the generation, as a loss: an orderly rebalance would wait for the open commit.
  it.each([
    ['OffsetCommit', 'Heartbeat', 'has removed this member'],
    ['Heartbeat', 'OffsetCommit', 'has rebalanced without this member'],
  ] as const)('does not follow when %s of the previous generation is refused', async (api, other, text) => {
    await using group = await TestGroup.on(cluster, LOADED);
    const client = `late-${api}`;
    const member = await group.join({ name: client, properties: LONG_COMMIT_TIMEOUT });
    await group.settle(member);
    const [late, ending] = [tap.hold(api, client), tap.hold(other, client)];
    const commit = member.connector.commitOffsets().catch((error: unknown) => error);
    await Promise.all([late.arrived, ending.arrived]);
    const generation = generationOf(client);
    ending.release(ILLEGAL_GENERATION);
    await group.until('the next generation', () => generationOf(client) > generation);
    await untilHeartbeats(group, client);
    const joins = tap.requests('JoinGroup', client).length;
    late.release(UNKNOWN_MEMBER_ID);
    expect(await commit).toMatchObject({
      code: 'COMMIT_FAILED',
      message: expect.stringContaining(text) as string,
    });
    await group.settle(member);
    await untilHeartbeats(group, client);
    expect(tap.requests('JoinGroup', client)).toHaveLength(joins);
    expect(member.eventsOf('session:lost')).toHaveLength(1);
    expect(await group.flaws()).toMatchObject({ missing: [], wrong: [], errors: [] });
  });

  it('gives partitions to members whose subscriptions lack fields or have unknown ones', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const { name, topic } = group;
    const leader = await group.join({ properties: LONG_SESSION });
    const coordinator = await new GroupOffsets(cluster.brokers, name).coordinator();
    const ofVersion = (version: number): ByteWriter => new ByteWriter().int16(version).int32(1).string(topic);
    for (const bytes of [
      ofVersion(1).bytes(Buffer.alloc(0)), // without owned partitions
      ofVersion(0).bytes(null),
      ofVersion(3).bytes(null).int32(0).int32(-1).string('rack').string('unknown field'),
    ]) {
      expect(
        await visitGroup(coordinator, { kafka, group: name, subscription: bytes.toBuffer() }),
      ).toHaveLength(3);
      await group.settle(leader);
    }
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
