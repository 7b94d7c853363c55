// Errors, slow applications and changing topics on real brokers. integration/coordinator* has the details.
import { setTimeout as delay } from 'node:timers/promises';

import {
  COORDINATOR_LOAD_IN_PROGRESS,
  COORDINATOR_NOT_AVAILABLE,
  ILLEGAL_GENERATION,
  NOT_COORDINATOR,
  UNKNOWN_MEMBER_ID,
} from '../../../lib/kafka/protocol/errorCodes';
import { usesZookeeper } from '../../support/cluster/kafkaJars';
import { KraftCluster } from '../../support/cluster/KraftCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { GroupOffsets } from '../../support/GroupOffsets';
import { waitFor } from '../../support/waitFor';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { cluster, COORDINATORS, LATEST, LONG_SESSION, tap, useTappedBroker } from '../support/coordinators';

const TEMPORARY = [COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR];
const UNKNOWN_SERVER_ERROR = -1;
const BEYOND_SESSION_MS = 7_000;

describe.each(COORDINATORS)('a member on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it('goes on at the committed offsets after temporary errors of each request', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const first = await group.join({ name: 'refused', properties: LONG_SESSION });
    await group.settle(first);
    const apis = ['Heartbeat', 'OffsetCommit', 'JoinGroup', 'SyncGroup', 'OffsetFetch'] as const;
    const refusals = apis.flatMap((api) =>
      [...TEMPORARY, ...(api === 'Heartbeat' ? [UNKNOWN_SERVER_ERROR] : [])].map((code) => {
        const held = tap.hold(api, 'refused');
        held.release(code);
        return held.arrived;
      }),
    );
    const second = await group.join({ properties: LONG_SESSION });
    await Promise.all(refusals);
    await group.settle(first, second);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('reports a commit that is refused for good, and joins again', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const member = await group.join({ name: 'removed', properties: LONG_SESSION });
    await group.settle(member);
    for (const code of [ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID]) {
      tap.hold('OffsetCommit', 'removed').release(code);
      await expect(member.connector.commitOffsets()).rejects.toMatchObject({ code: 'COMMIT_FAILED' });
      await group.settle(member);
    }
    expect(member.eventsOf('session:lost')).toHaveLength(2);
    expect(await group.flaws()).toMatchObject({ missing: [], wrong: [], errors: [] });
  });

  it('with auto.offset.reset=latest skips nothing in a restart, or in added partitions', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const properties = { ...LONG_SESSION, ...LATEST, 'metadata.max.age.ms': 1_000 };
    await group.countFromNow(async () => {
      await (await group.join({ properties })).stop();
    });
    const first = await group.join({ properties });
    await group.addPartitions(8);
    await group.settle(first);
    await group.addPartitions(10);
    await group.settle(first, await group.join({ properties }));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('keeps its place during a slow message, for which a new member waits', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    let work: Promise<void> | undefined;
    const slow = await group.join({ handle: () => (work ??= delay(BEYOND_SESSION_MS)) });
    await group.until('the first message', () => work !== undefined);
    // In a rebalance, these brokers wait only for the session timeout.
    if (kafka === '0.9.0.1') await work;
    await group.settle(
      slow,
      await group.join({ properties: { ...LONG_SESSION, 'socket.timeout.ms': 3_000 } }),
    );
    expect(slow.eventsOf('session:lost')).toEqual([]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('gives up its partitions while a message hangs, and does not commit old offsets afterwards', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    let isStuck = true;
    const hung = await group.join({
      properties: { ...LONG_SESSION, 'max.poll.interval.ms': 5_000, 'rebalance.drain.timeout.ms': 500 },
      handle: () => group.until('the end of the pause', () => !isStuck),
    });
    await group.until('the first message', () => hung.messages.length > 0);
    const other = await group.join({ properties: LONG_SESSION });
    await group.settle(other);
    isStuck = false;
    await group.settle(hung, other);
    expect(await group.flaws()).toMatchObject({ ...FLAWLESS, repeated: [{ offset: 0 }] });
  });

  it('can be shut down at any moment of its start', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const stays = await group.join({ properties: { ...LONG_SESSION, 'heartbeat.interval.ms': 100 } });
    for (const api of ['JoinGroup', 'SyncGroup', 'OffsetFetch', 'Fetch'] as const) {
      const held = tap.hold(api, `brief-${api}`);
      const brief = group.prepare({ name: `brief-${api}`, properties: LONG_SESSION });
      const starting = brief.start();
      await held.arrived;
      const stopping = brief.stop();
      held.release();
      await Promise.all([starting, stopping]);
      expect(tap.requests('LeaveGroup', `brief-${api}`)).toHaveLength(1);
      await group.settle(stays);
    }
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});

describe('a join that Kafka 0.9.0.1 has lost', () => {
  useTappedBroker('0.9.0.1');

  it('is repeated long before max.poll.interval.ms is over', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    tap.delay('JoinGroup', 'lost');
    const member = group.prepare({ name: 'lost', properties: { 'max.poll.interval.ms': 3_600_000 } });
    await Promise.all([member.start(), group.settle(member)]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});

describe('a group whose coordinator stops', () => {
  it.each(COORDINATORS)('commits and rebalances with the next one on Kafka %s', async (kafka) => {
    const brokerProperties = { 'offsets.topic.replication.factor': '2' };
    const options = { kafka, brokers: 2, brokerProperties };
    await using brokers = await startCluster({ on: 'real', kraft: !usesZookeeper(kafka), ...options });
    await using group = await TestGroup.on(brokers, LOADED);
    const name = brokers instanceof KraftCluster ? await groupAwayFromController(brokers) : group.name;
    const properties = { ...LONG_SESSION, 'group.id': name };
    const first = await group.join({ properties });
    await group.settle(first);
    await group.whileQuiet(async () => {
      await first.connector.commitOffsets();
      const offsets = new GroupOffsets(brokers.brokers, name);
      const { id } = await offsets.coordinator();
      await brokers.stopBroker(id);
      await waitFor(async () => (await offsets.coordinator()).id !== id, {
        description: 'the next coordinator',
      });
      await brokers.startBroker(id);
    });
    await group.settle(first);
    await group.settle(first, await group.join({ properties }));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});

/** A group whose coordinator may stop: broker 1 is the only controller, and has to elect the next one. */
function groupAwayFromController({ brokers }: KraftCluster): Promise<string> {
  let tried = 0;
  return waitFor(
    async () => {
      const group = `moving-${++tried}`;
      const { id } = await new GroupOffsets(brokers, group).coordinator();
      return id === 1 ? null : group;
    },
    { description: 'a group that broker 1 does not coordinate' },
  );
}
