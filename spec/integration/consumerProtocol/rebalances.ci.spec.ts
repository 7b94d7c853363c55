import { setTimeout as delay } from 'node:timers/promises';

import { NO_UUID } from '../../../lib/kafka/protocol/encoding/types';
import { NONE, STALE_MEMBER_EPOCH } from '../../../lib/kafka/protocol/errorCodes';
import { partitionOf } from '../../support/checker/deliveries';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { FLAWLESS } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { COOPERATIVE_LISTENER, HEARTBEAT, LATEST, useKafka4 } from '../support/ConsumerScene';
import { goneFrom, namesOf, without } from '../support/CoordinatedScene';

const named = (byTopic: ReadonlyMap<string, { keys(): Iterable<number> }>): string[] =>
  namesOf([...byTopic].flatMap(([topic, ids]) => [...ids.keys()].map((partition) => ({ topic, partition }))));

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  const newScene = useKafka4(kafka);

  it('stops only the partitions that move, and tells its listener and its events only about those', async () => {
    await using scene = await newScene({ properties: COOPERATIVE_LISTENER });
    const { group, tap } = scene;
    const calls: unknown[] = [];
    const member = await scene.join({
      topics: { [group.topic]: 2 },
      listener: () => ({
        beforeReleasingPartitions: (going) => void calls.push(['releasing', named(going)]),
        beforeStartingFetchers: (_, coming) => void calls.push(['starting', named(coming)]),
      }),
    });
    const [all, threads] = [member.owned, member.threads];
    const other = await scene.join();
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
    expect((await scene.describe()).members).toEqual([]);
  });

  it('uses classic if it has a listener that may expect all partitions, and warns', async () => {
    await using scene = await newScene({ load: false });
    const member = await scene.join({ listener: () => ({ beforeStartingFetchers: () => undefined }) });
    expect(member.logged.warnings).toEqual([
      withKeywords('uses classic … listener … rebalance.protocol=cooperative'),
    ]);
    expect([member.owned.length, scene.claimsOf(member).at(-1), scene.heartbeatsOf(member)]).toEqual([
      4,
      [],
      [],
    ]);
  });

  it('lists revoked partitions until their last commit is stored, and reads only the others meanwhile', async () => {
    await using scene = await newScene();
    const { group, tap } = scene;
    const member = await scene.join({ handle: () => delay(2) });
    await group.settle();
    member.stream().pause();
    await group.until('a full queue', () => member.connector.metrics()['fetch-queue-size'] >= 2);
    member.stream().resume();
    const commit = tap.hold('OffsetCommit', member.consumerId);
    const other = scene.prepare();
    const joining = other.start();
    await commit.arrived;

    const from = member.messages.length;
    const { members } = await scene.describe();
    const kept = namesOf(members.find(({ clientId }) => clientId === member.consumerId)?.target ?? []);
    await scene.untilDelivered(member, kept);
    expect([kept.length, await scene.listedBy(member), other.owned]).toEqual([2, 4, []]);
    commit.release();
    await group.settle(member, await joining);
    expect(without(member.messages.slice(from).map(partitionOf), kept)).toEqual([]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('lists partitions that it has been given but has not started yet', async () => {
    await using scene = await newScene();
    const { group, tap } = scene;
    const [slow, other] = [scene.prepare(), scene.prepare()];
    const offsets = tap.hold('OffsetFetch', slow.consumerId);
    const joins = [slow.start()];
    await offsets.arrived;
    joins.push(other.start());
    await group.until('the revocation', async () => {
      return (await scene.describe()).members.some(({ target }) => target.length === 2);
    });
    expect([await scene.listedBy(slow), await scene.listedBy(other)]).toEqual([4, 0]);
    offsets.release();
    await group.settle(...(await Promise.all(joins)));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('repeats a commit whose epoch has become stale', async () => {
    await using scene = await newScene({ load: false, properties: { 'auto.commit.enable': false } });
    const { group } = scene;
    const member = await scene.join();
    const { groupEpoch } = await scene.describe();
    const stale = scene.rewrite(member, HEARTBEAT, (response) =>
      response.memberEpoch === groupEpoch ? undefined : { ...response, memberEpoch: groupEpoch },
    );
    await scene.join({ topics: { [await scene.addTopic(1)]: 1 } });
    await group.until('the next epoch', () => stale.count > 0);
    const codes = new Set<number | undefined>();
    scene.rewrite(member, 'OffsetCommit', ({ topics }) => {
      codes.add(topics[0]?.partitions[0]?.errorCode);
      stale.stop();
      return undefined;
    });
    await member.connector.commitOffsets([{ topic: group.topic, partition: 0, nextOffset: 0 }]);
    // Later releases accept an old epoch for partitions that have stayed.
    expect([...codes]).toEqual(kafka === '4.0.0' ? [STALE_MEMBER_EPOCH, NONE] : [NONE]);
    expect(scene.lost).toEqual([]);
  });

  it('gives up its last partition for an empty assignment, stays healthy, and reads again later', async () => {
    await using scene = await newScene({ partitions: 1, properties: { 'group.remote.assignor': 'range' } });
    const { group } = scene;
    const member = await scene.join();
    await group.settle();
    // This assignor serves static members first.
    const preferred = await scene.join({ properties: { 'group.instance.id': 'first' } });
    await group.settle();
    expect([goneFrom(member, 'released'), await scene.listedBy(member)]).toEqual([preferred.owned, 0]);
    expect([member.connector.state, member.connector.health().problems]).toEqual(['running', []]);
    expect((await scene.describe()).assignor).toBe('range');

    await preferred.connector.removeMessageStreams([group.topic]);
    await group.settle(member);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(member.eventsOf('session:connected')).toHaveLength(1);
  });

  it('skips nothing that is written after it has its streams, although its assignments come late', async () => {
    await using scene = await newScene({ load: false, partitions: 2, properties: LATEST });
    const added = await scene.addTopic(2);
    await scene.write('old');
    await scene.write('old', [0, 1], added);
    const member = scene.prepare();
    scene.delayAssignment(member);
    await member.start();
    expect(member.owned).toHaveLength(2);
    const first = await scene.write('a');
    scene.delayAssignment(member, 2);
    member.consume((await member.connector.addMessageStreams({ [added]: 1 })).get(added));
    expect(member.owned).toHaveLength(4);
    const values = [...first, ...(await scene.write('b', [0, 1], added))];
    expect(await scene.received(values)).toEqual(values);
    expect(member.logged.warnings).toEqual([withKeywords(`has no offset for ${added}/0, ${added}/1`)]);
  });

  it('reads a topic that was created again from its first message, and stores no old position for it', async () => {
    await using scene = await newScene({ load: false, partitions: 2, properties: LATEST });
    const { group, cluster, tap } = scene;
    const member = await scene.join();
    const old = [...(await scene.write('a')), ...(await scene.write('b'))];
    await scene.received(old);
    await cluster.deleteTopic(group.topic);
    await cluster.createTopic(group.topic, { partitions: 3 });
    const fresh = await scene.write('c', [0, 1, 2]);
    await scene.received(fresh);
    await group.leave(member);
    await scene.join();
    const later = await scene.write('d', [0, 1, 2]);
    expect(await scene.received(later)).toEqual([...old, ...fresh, ...later]);
    const { topics = [] } = tap.requests('OffsetCommit', member.consumerId).at(-1) ?? {};
    // Kafka 4.0 takes only names.
    expect(topics.map(({ topicId }) => topicId !== NO_UUID)).toEqual([kafka !== '4.0.0']);
  });
});
