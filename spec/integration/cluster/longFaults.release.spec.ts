// Faults that must last for many seconds.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';

import { UNSTABLE_OFFSET_COMMIT } from '../../../lib/kafka/protocol/errorCodes';
import { startCluster } from '../../support/cluster/startCluster';
import { numbered } from '../../support/group/embeddedGroup';
import {
  alike,
  EVERY_KIND,
  joinAs,
  joinEach,
  outcomesOf,
  stopEach,
  untilEach,
  untilPositioned,
  untilValue,
  WITH_OFFSETS_IN_KAFKA,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { keywords, withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import type { KafkaTap, Rewrite } from '../../support/proxy/KafkaTap';
import { WAIT_LIMIT_MS, withDeadline } from '../../support/waitFor';
import { idleFetchBytes } from '../support/idleFetchBytes';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { clusterIdOf, redirect } from '../support/replacedCluster';
import { changeStored, EMPTY_METADATA } from '../support/rewrites';
import { committedTo } from '../support/storedOffsets';
import { TAPPED } from '../support/tappedCluster';

const ROOT = path.resolve(__dirname, '../../..');
const OLD = numbered(10, 'old');
/** Longer than any time for which a member takes a fault for a passing one. */
const LONG_MS = 12_000;

function hasLongProblem({ connector, errors }: LocalMember): boolean {
  return (
    errors.length > 0 ||
    connector.health().problems.some(({ since }) => Date.now() - since.getTime() > LONG_MS)
  );
}

function hasWarned(pattern: string): (member: LocalMember) => boolean {
  return ({ logged }) => logged.warnings.some((text) => keywords(pattern).test(text));
}

function holdUp(tap: KafkaTap): Rewrite {
  return changeStored(tap, (stored) =>
    stored.partitionIndex === 0 ? { ...stored, errorCode: UNSTABLE_OFFSET_COMMIT } : stored,
  );
}

// One block, because only the tests of a block run at the same time.
describe('a lasting fault:', () => {
  it.concurrent.each(EMPTY_METADATA)(
    'an unknown topic is shown in the log and in health(), and read again later (they know $knows)',
    async ({ keepBrokers }) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: { 'session.timeout.ms': 45_000 },
      });
      cluster.produce('t', OLD);
      // Without commits, a member that gave up its partition would read it again.
      const members = await joinEach(group, KINDS_OF_TIER, 'g', {
        properties: { 'metadata.max.age.ms': 2_000, 'auto.commit.enable': false },
      });
      await untilValue(members, 'old9');
      cluster.clearMetadata(1, { keepBrokers });
      await untilEach(members, 'a lasting problem', hasLongProblem);
      for (const { logged } of members) expect(logged.warnings).not.toEqual([]);
      cluster.restoreBroker(1);
      cluster.produce('t', ['later']);
      expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: [...OLD, 'later'] }));
      await untilEach(members, 'good health', ({ connector }) => connector.health().ok);
    },
  );

  it.concurrent('an unknown topic ends no loop over a filter if it was deleted', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, {
      topics: { t: 1, t2: 1 },
      properties: { 'metadata.max.age.ms': LONG_MS },
    });
    cluster.produce('t2', ['first']);
    const members = await joinEach(group, EVERY_KIND, 'g', { filter: { whitelist: 't.*' } });
    await untilValue(members, 'first');
    cluster.deleteTopic('t2');
    await untilEach(members, 'the release', ({ owned, errors }) => owned.length === 1 || errors.length > 0);
    cluster.produce('t', ['later']);
    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['first', 'later'] }));
    await untilEach(members, 'good health', ({ connector }) => connector.health().ok);
  });

  it.concurrent(
    'an unknown topic ends no loop that reads it by name, which goes on when it is created again',
    async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: { 'metadata.max.age.ms': 2_000, 'auto.offset.reset': 'largest' },
      });
      const members = await joinEach(group, EVERY_KIND, 'g');
      await untilPositioned(members);
      cluster.produce('t', OLD);
      await untilValue(members, 'old9');
      cluster.deleteTopic('t');
      await untilEach(members, 'a lasting problem', hasLongProblem);
      for (const { connector } of members)
        expect(connector.health().problems).toMatchObject([{ code: 'NO_TOPIC' }]);
      const fresh = numbered(20, 'new');
      cluster.createTopic('t');
      cluster.produce('t', fresh);
      expect(await outcomesOf(members, 'new19')).toEqual(
        alike(members, { values: [...OLD, ...fresh], recreated: ['t'] }),
      );
    },
  );

  it.concurrent(
    'a committed offset with an epoch that no broker has reached only delays its partition',
    async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
      cluster.produce('t', OLD);
      const ahead = changeStored(cluster.taps.of(1), (stored) => ({
        ...stored,
        committedOffset: 7,
        committedLeaderEpoch: 5,
      }));
      const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
      expect(await outcomesOf(members, 'old9')).toEqual(alike(members, { values: OLD.slice(7) }));
      expect(ahead.count).toBeGreaterThanOrEqual(members.length);
      await stopEach(members);
      expect(committedTo(cluster, 'g-coordinator')).toMatchObject({ offset: 10, leaderEpoch: 0 });
    },
  );

  it.concurrent.each(WITH_OFFSETS_IN_KAFKA)(
    'an offset in an open transaction holds up only its own partition, until the transaction ends (%s)',
    async (kind) => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, { topics: { t: 2 } });
      const tap = cluster.taps.of(1);
      cluster.produce('t', [
        ...OLD.map((value) => ({ value, partition: 0 })),
        { value: 'free', partition: 1 },
      ]);
      const unstable = holdUp(tap);
      const members = [await joinAs(group, kind, 'g')];
      await untilValue(members, 'free');
      await untilEach(members, 'a warning', hasWarned('t/0 … transaction'));
      expect(unstable.count).toBeGreaterThan(1);
      await members[0]?.connector.commitOffsets();
      expect(committedTo(cluster, `g-${kind}`)).toBeUndefined();
      unstable.stop();
      changeStored(tap, (stored) =>
        stored.partitionIndex === 0 ? { ...stored, committedOffset: 8 } : stored,
      );
      expect(await outcomesOf(members, 'old9')).toEqual(alike(members, { values: ['free', 'old8', 'old9'] }));
      expect(tap.requests('OffsetFetch').filter(({ requireStable }) => !requireStable)).toEqual([]);
    },
  );

  it.concurrent(
    'an offset in an open transaction is not overwritten by a member with "largest" that stops while it waits',
    async () => {
      await using cluster = await startCluster(TAPPED);
      await using group = await TestGroup.on(cluster, {
        topics: { t: 1 },
        properties: { 'auto.offset.reset': 'largest' },
      });
      cluster.produce('t', OLD);
      const unstable = holdUp(cluster.taps.of(1));
      const members = await joinEach(group, WITH_OFFSETS_IN_KAFKA, 'g');
      await group.until('further attempts', () => unstable.count >= 2 * members.length);
      await stopEach(members);
      expect(cluster.taps.of(1).requests('OffsetCommit')).toEqual([]);
    },
  );

  it.concurrent(
    'a cluster of which only bootstrap.servers remains counts as replaced once another one has responded there for some time',
    async () => {
      await using green = await startCluster(TAPPED);
      green.createTopic('t');
      await using blue = await startCluster(TAPPED);
      await using group = await TestGroup.on(blue, { topics: { t: 1 } });
      await using front = await FaultProxy.to(blue.taps.of(1).proxy);
      const fresh = numbered(13, 'green');
      blue.produce('t', OLD);
      green.produce('t', fresh);
      const members = [
        await joinAs(group, 'coordinator', 'g', { properties: { 'bootstrap.servers': front.address } }),
      ];
      await untilValue(members, 'old9');
      const replaced = [{ from: clusterIdOf(blue), to: clusterIdOf(green) }];
      await blue.stopBroker(1);
      redirect(front, green.taps.of(1).proxy);
      expect(await outcomesOf(members, 'green12')).toEqual(
        alike(members, { values: [...OLD, ...fresh], replaced }),
      );
      expect(members[0]?.logged.errors).toContainEqual(withKeywords('cluster … replaced'));
      await stopEach(members);
    },
  );

  it.concurrent(
    'a cluster of which only bootstrap.servers remains does not count as replaced if its broker is back soon',
    async () => {
      await using green = await startCluster(TAPPED);
      green.createTopic('t');
      await using blue = await startCluster(TAPPED);
      await using group = await TestGroup.on(blue, { topics: { t: 1 } });
      await using front = await FaultProxy.to(blue.taps.of(1).proxy);
      blue.produce('t', OLD);
      const members = [
        await joinAs(group, 'coordinator', 'g', { properties: { 'bootstrap.servers': front.address } }),
      ];
      await untilValue(members, 'old9');
      await blue.stopBroker(1);
      redirect(front, green.taps.of(1).proxy);
      await group.until('a look at the other cluster', () => green.taps.metadataRequests.length > 0);
      await blue.startBroker(1);
      blue.produce('t', ['later']);
      expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: [...OLD, 'later'] }));
    },
  );
});

describe('an idle fetch of 10,000 partitions', () => {
  it('costs at most 200 bytes', async () => {
    expect(await idleFetchBytes('3.9', 'coordinator', 10_000)).toBeLessThanOrEqual(200);
  });
});

describe('a script that uses GroupAdmin', () => {
  it('ends by itself after calls that succeed and fail', async () => {
    await using cluster = await startCluster({ ...TAPPED, brokers: 2 });
    await using group = await TestGroup.on(cluster, { topics: { t: 2 } });
    await stopEach(await joinEach(group, KINDS_OF_TIER, 'g'));
    const settings = { 'zookeeper.connect': cluster.zookeeperConnect };
    const code = `
      const { GroupAdmin } = require('./lib/admin/index.ts');
      (async () => {
        const admin = new GroupAdmin(${JSON.stringify(settings)}, { logger: null });
        await admin.resetOffsets('g-zookeeper', { topics: ['t'], to: 'earliest', execute: true });
        await admin.resetOffsets('g-zookeeper', { topics: ['missing'], to: 'earliest' }).catch(() => console.log('failed'));
        for await (const { groups } of admin.watchGroups()) {
          console.log(groups.length);
          break;
        }
      })();`;
    const child = spawn(process.execPath, ['--require', 'tsx/cjs', '-e', code], {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      let output = '';
      child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
      const [status] = await withDeadline(
        once(child, 'close') as Promise<unknown[]>,
        WAIT_LIMIT_MS,
        'the end of the script',
      );
      expect([status, output]).toEqual([0, `failed\n${KINDS_OF_TIER.length}\n`]);
    } finally {
      child.kill('SIGKILL');
    }
  });
});
