import { setTimeout as delay } from 'node:timers/promises';

import { NO_UUID } from '../../../lib/kafka/protocol/encoding/types';
import { NONE, STALE_MEMBER_EPOCH } from '../../../lib/kafka/protocol/errorCodes';
import { partitionOf } from '../../support/checker/deliveries';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { claimsOf } from '../support/classicProtocol';
import {
  delayAssignment,
  describeGroup,
  HEARTBEAT,
  heartbeatsOf,
  listedBy,
} from '../support/consumerProtocol';
import { consumerGroup, LATEST, tappedKafka4 } from '../support/coordinatorOptions';
import { addTopic, produceToEach, untilDelivered, untilValues } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { goneFrom, lostIn, namesOf, without } from '../support/partitionLists';

/** A member with a rebalance listener uses the consumer protocol only with this setting. */
const COOPERATIVE_LISTENER = { 'rebalance.protocol': 'cooperative' } as const;

const named = (byTopic: ReadonlyMap<string, { keys(): Iterable<number> }>): string[] =>
  namesOf([...byTopic].flatMap(([topic, ids]) => [...ids.keys()].map((partition) => ({ topic, partition }))));

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka4(kafka));
  });
  afterAll(() => cluster.stop());

  it('stops only the partitions that move, and tells its listener and its events only about those', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ properties: COOPERATIVE_LISTENER }));
    const tap = cluster.taps.of(1);
    const calls: unknown[] = [];
    const member = group.prepare({ topics: { [group.topic]: 2 } });
    member.connector.setConsumerRebalanceListener({
      beforeReleasingPartitions: (going) => void calls.push(['releasing', named(going)]),
      beforeStartingFetchers: (_, coming) => void calls.push(['starting', named(coming)]),
    });
    await member.start();
    const [all, threads] = [member.owned, member.threads];
    const other = await group.join();
    await group.settle();
    const [kept, moved] = [member.owned, other.owned];
    await group.leave(other);
    await group.settle();

    expect(calls).toEqual([
      ['starting', all],
      ['releasing', moved],
      ['starting', moved],
    ]);
    expect(
      member
        .eventsOf('rebalance:finished')
        .map((moves) => [moves.added, moves.removed, moves.kept].map(namesOf)),
    ).toEqual([
      [all, [], []],
      [[], moved, kept],
      [moved, [], kept],
    ]);
    expect(kept.map((at) => member.threads.get(at))).toEqual(kept.map((at) => threads.get(at)));
    expect(tap.fetchersOf(member.consumerId, 'all')).toHaveLength(1);
    expect(tap.requests('JoinGroup', member.consumerId)).toEqual([]);
    expect([member.connector.health().problems, member.logged.warnings]).toEqual([[], []]);
    expect(await group.end()).toEqual(FLAWLESS);
    expect((await describeGroup(group)).members).toEqual([]);
  });

  it('uses classic if it has a listener that may expect all partitions, and warns', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const member = group.prepare();
    member.connector.setConsumerRebalanceListener({ beforeStartingFetchers: () => undefined });
    await member.start();
    expect(member.logged.warnings).toEqual([
      withKeywords('uses classic … listener … rebalance.protocol=cooperative'),
    ]);
    expect([member.owned.length, claimsOf(group, member).at(-1), heartbeatsOf(group, member)]).toEqual([
      4,
      [],
      [],
    ]);
  });

  it('lists revoked partitions until their last commit is stored, and reads only the others meanwhile', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const tap = cluster.taps.of(1);
    const member = await group.join({ handle: () => delay(2) });
    await group.settle();
    member.stream().pause();
    await group.until('fetched messages of each partition', () =>
      member.connector.ownedPartitions().every(({ nextOffset, highWatermark }) => nextOffset < highWatermark),
    );
    member.stream().resume();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const other = group.prepare();
    const joining = other.start();
    await commit.arrived;

    const from = member.messages.length;
    const { members } = await describeGroup(group);
    const kept = namesOf(members.find(({ clientId }) => clientId === member.consumerId)?.target ?? []);
    await untilDelivered(group, member, kept);
    expect([kept.length, await listedBy(group, member), other.owned]).toEqual([2, 4, []]);
    commit.release();
    await group.settle(member, await joining);
    expect(without(member.messages.slice(from).map(partitionOf), kept)).toEqual([]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('lists partitions that it has been given but has not started yet', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const tap = cluster.taps.of(1);
    const [slow, other] = [group.prepare(), group.prepare()];
    const offsets = tap.hold('OffsetFetch', slow.consumerId);
    const joins = [slow.start()];
    await offsets.arrived;
    joins.push(other.start());
    await group.until('the revocation', async () => {
      return (await describeGroup(group)).members.some(({ target }) => target.length === 2);
    });
    expect([await listedBy(group, slow), await listedBy(group, other)]).toEqual([4, 0]);
    offsets.release();
    await group.settle(...(await Promise.all(joins)));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('repeats a commit whose epoch has become stale', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, properties: { 'auto.commit.enable': false } }),
    );
    const member = await group.join();
    const { groupEpoch } = await describeGroup(group);
    const stale = rewriteFor(group, member, HEARTBEAT, (response) =>
      response.memberEpoch === groupEpoch ? undefined : { ...response, memberEpoch: groupEpoch },
    );
    await group.join({ topics: { [await addTopic(group, 1)]: 1 } });
    await group.until('the next epoch', () => stale.count > 0);
    const codes = new Set<number | undefined>();
    rewriteFor(group, member, 'OffsetCommit', ({ topics }) => {
      codes.add(topics[0]?.partitions[0]?.errorCode);
      stale.stop();
      return undefined;
    });
    await member.connector.commitOffsets([{ topic: group.topic, partition: 0, nextOffset: 0 }]);
    // Later releases accept an old epoch for partitions that have stayed.
    expect([...codes]).toEqual(kafka === '4.0.0' ? [STALE_MEMBER_EPOCH, NONE] : [NONE]);
    expect(lostIn(group)).toEqual([]);
  });

  it('gives up its last partition for an empty assignment, stays healthy, and reads again later', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ partitions: 1, properties: { 'group.remote.assignor': 'range' } }),
    );
    const member = await group.join();
    await group.settle();
    // This assignor serves static members first.
    const preferred = await group.join({ properties: { 'group.instance.id': 'first' } });
    await group.settle();
    expect([goneFrom(member, 'released'), await listedBy(group, member)]).toEqual([preferred.owned, 0]);
    expect([member.connector.state, member.connector.health().problems]).toEqual(['running', []]);
    expect((await describeGroup(group)).assignor).toBe('range');

    await preferred.connector.removeMessageStreams([group.topic]);
    await group.settle(member);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(member.eventsOf('session:connected')).toHaveLength(1);
  });

  it('skips nothing that is written after it has its streams, although its assignments come late', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, partitions: 2, properties: LATEST }),
    );
    const added = await addTopic(group, 2);
    await produceToEach(group, 'old');
    await produceToEach(group, 'old', [0, 1], added);
    const member = group.prepare();
    delayAssignment(group, member);
    await member.start();
    expect(member.owned).toHaveLength(2);
    const first = await produceToEach(group, 'a');
    delayAssignment(group, member, 2);
    member.consume((await member.connector.addMessageStreams({ [added]: 1 })).get(added));
    expect(member.owned).toHaveLength(4);
    const values = [...first, ...(await produceToEach(group, 'b', [0, 1], added))];
    expect(await untilValues(group, values)).toEqual(values);
    expect(member.logged.warnings).toEqual([withKeywords(`has no offset for ${added}/0, ${added}/1`)]);
  });

  it('reads a topic that was created again from its first message, and stores no old position for it', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, partitions: 2, properties: LATEST }),
    );
    const tap = cluster.taps.of(1);
    const member = await group.join();
    const old = [...(await produceToEach(group, 'a')), ...(await produceToEach(group, 'b'))];
    await untilValues(group, old);
    await cluster.deleteTopic(group.topic);
    await cluster.createTopic(group.topic, { partitions: 3 });
    const fresh = await produceToEach(group, 'c', [0, 1, 2]);
    await untilValues(group, fresh);
    await group.leave(member);
    await group.join();
    const later = await produceToEach(group, 'd', [0, 1, 2]);
    expect(await untilValues(group, later)).toEqual([...old, ...fresh, ...later]);
    const { topics = [] } = tap.requests('OffsetCommit', member.consumerId).at(-1) ?? {};
    // Kafka 4.0 takes only names.
    expect(topics.map(({ topicId }) => topicId !== NO_UUID)).toEqual([kafka !== '4.0.0']);
  });
});
