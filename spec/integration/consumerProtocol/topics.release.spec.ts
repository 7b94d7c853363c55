import {
  TOPIC_AUTHORIZATION_FAILED,
  UNKNOWN_TOPIC_OR_PARTITION,
} from '../../../lib/kafka/protocol/errorCodes';
import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { keywords, withKeywords } from '../../support/keywords';
import type { LocalMember } from '../../support/members/LocalMember';
import type { MemberFilter } from '../../support/members/subscription';
import type { Rewrite } from '../../support/proxy/KafkaTap';
import {
  delayAssignment,
  dropHeartbeats,
  HEARTBEAT,
  heartbeatsOf,
  listedBy,
} from '../support/consumerProtocol';
import { consumerGroup, LATEST, tappedKafka4 } from '../support/coordinatorOptions';
import { addTopic, produceToEach, untilDelivered, untilValues } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { goneFrom, lostIn } from '../support/partitionLists';

const CHECKING = { 'metadata.max.age.ms': 1_000 };

function hideTopic(group: TestGroup, member: LocalMember, topic: string, errorCode: number): Rewrite {
  return rewriteFor(group, member, 'Metadata', (response) => ({
    ...response,
    topics: response.topics.map((one) =>
      one.name === topic ? { name: topic, errorCode, partitions: [] } : one,
    ),
  }));
}

describe.each(KAFKA_4)('on Kafka %s, a member with the consumer protocol', (kafka) => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka4(kafka));
  });
  afterAll(() => cluster.stop());

  // It comes first, because its filters would select the topics of the other tests.
  it('reads the topics that a filter selects with the classic protocol', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false, partitions: 1 }));
    const { topic } = group;
    const [a, b] = [await addTopic(group, 1, 'a'), await addTopic(group, 1, 'b')];
    const filters: readonly (readonly [MemberFilter, readonly string[]])[] = [
      [{ whitelist: `${a},${b}` }, [a, b]],
      [{ whitelist: `${topic}-(?!a).*` }, [b]],
      [{ blacklist: '.*-b' }, [topic, a]],
      [{ whitelist: '.*' }, [topic, a, b]],
    ];
    for (const [filter, selected] of filters) {
      for (const protocol of ['classic', 'consumer'] as const) {
        const member = await group.join({ filter, properties: { 'group.protocol': protocol } });
        expect(member.owned).toEqual(selected.map((name) => `${name}/0`).sort());
        await group.leave(member);
      }
    }
  });

  it('starts with a filter that selects nothing, and reads a later topic from its first message', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, properties: { ...LATEST, ...CHECKING } }),
    );
    const member = await group.join({ filter: { whitelist: `${group.topic}-.*` } });
    expect([member.owned, member.connector.state]).toEqual([[], 'running']);
    const values = await produceToEach(group, 'a', [0, 1], await addTopic(group, 2));
    expect(await untilValues(group, values)).toEqual(values);
  });

  it('reads on while an assigned topic has no name yet, and then reads that from its first message', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ partitions: 2, properties: LATEST }));
    const later = `${group.topic}-b`;
    const member = group.prepare({ topics: { [group.topic]: 1, [later]: 1 } });
    const hidden = hideTopic(group, member, later, UNKNOWN_TOPIC_OR_PARTITION);
    await group.countFromNow(async () => {
      await member.start();
    });
    const first = member.owned;
    await addTopic(group, 2);
    await group.until('the warning', () =>
      member.logged.warnings.some((text) => keywords('ids … do not list yet').test(text)),
    );
    await untilDelivered(group, member, first);
    expect([member.owned, await listedBy(group, member)]).toEqual([first, 4]);
    hidden.stop();
    await group.settle();
    expect([await group.flaws(), goneFrom(member, 'released')]).toEqual([FLAWLESS, []]);
    expect(member.connector.health().problems).toEqual([]);
  });

  it('reads partitions that are added while it runs from their first messages', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, partitions: 1, properties: LATEST }),
    );
    const tap = cluster.taps.of(1);
    await produceToEach(group, 'old');
    const member = await group.join();
    const heartbeat = tap.hold(HEARTBEAT, member.consumerId);
    await heartbeat.arrived;
    await group.addPartitions(3);
    const values = await produceToEach(group, 'a');
    heartbeat.release();
    expect(await untilValues(group, values)).toEqual(values);
  });

  it('reads partitions from their first messages that were added just before it joined', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, partitions: 1, properties: LATEST }),
    );
    const tap = cluster.taps.of(1);
    await produceToEach(group, 'old');
    const heal = dropHeartbeats(group, await group.join());
    await group.addPartitions(4);
    const values = await produceToEach(group, 'a');
    await group.join();
    heal();
    tap.proxy.cut();
    expect(await untilValues(group, values)).toEqual(values);
  });

  it.each([
    ['a dynamic', {}],
    ['a static', { 'group.instance.id': 'one' }],
  ])(
    'reads partitions from their first messages that were added while it was down, as %s member',
    async (_, properties) => {
      await using group = await TestGroup.on(
        cluster,
        consumerGroup({ load: false, partitions: 1, properties: { ...LATEST, ...properties } }),
      );
      await produceToEach(group, 'old');
      await group.leave(await group.join());
      await group.addPartitions(3);
      const values = await produceToEach(group, 'a');
      await group.join();
      expect(await untilValues(group, values)).toEqual(values);
    },
  );

  it('releases a deleted topic, and keeps reading the other topic', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false, partitions: 2 }));
    const deleted = await addTopic(group, 2);
    const member = await group.join({ topics: { [group.topic]: 1, [deleted]: 1 } });
    const before = await untilValues(group, await produceToEach(group, 'a', [0, 1], deleted));
    await cluster.deleteTopic(deleted);
    await group.until('the release', async () => (await listedBy(group, member)) === 2);
    const values = [...before, ...(await produceToEach(group, 'b'))];
    expect([await untilValues(group, values), member.owned.length, member.errors]).toEqual([values, 2, []]);
  });

  it('hands over a topic that it removes, without a repeat and without touching the others', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ partitions: 2 }));
    const removed = await addTopic(group, 2);
    const member = await group.join({ topics: { [group.topic]: 1, [removed]: 1 } });
    await group.settle();
    await member.connector.removeMessageStreams([removed]);
    const released = [`${removed}/0`, `${removed}/1`];
    expect([member.owned.length, goneFrom(member, 'released')]).toEqual([2, released]);
    const other = await group.join({ topics: { [removed]: 1 } });
    await untilDelivered(group, other, released);
    expect([await group.flaws(), goneFrom(member, 'released')]).toEqual([FLAWLESS, released]);
  });

  it('hands over a topic whose stream is silent for max.poll.interval.ms, and keeps reading the other', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ partitions: 2 }));
    const unread = await addTopic(group, 2);
    const member = await group.join({
      topics: { [group.topic]: 1, [unread]: 1 },
      consume: false,
      properties: { 'max.poll.interval.ms': 3_000 },
    });
    member.consume([member.stream(group.topic)]);
    await group.until('the release', () => member.owned.length === 2);
    const other = await group.join({ topics: { [unread]: 1 } });
    await untilDelivered(group, other, [`${unread}/0`, `${unread}/1`]);
    await group.leave(other);
    member.consume([member.stream(unread)]);
    await group.settle();
    expect([await group.flaws(), goneFrom(member, 'released')]).toEqual([
      FLAWLESS,
      [`${unread}/0`, `${unread}/1`],
    ]);
  });

  it('leaves out a topic that it may no longer describe, and reads it again when it may', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ partitions: 2 }));
    const secret = await addTopic(group, 2);
    const member = await group.join({ topics: { [group.topic]: 1, [secret]: 1 }, properties: CHECKING });
    await group.settle();
    const rules = [
      hideTopic(group, member, secret, TOPIC_AUTHORIZATION_FAILED),
      rewriteFor(group, member, HEARTBEAT, () =>
        heartbeatsOf(group, member).at(-1)?.subscribedTopicNames?.includes(secret)
          ? { errorCode: TOPIC_AUTHORIZATION_FAILED }
          : undefined,
      ),
    ];
    await group.untilOwned(member, [0, 1]);
    await group.until('the release', async () => (await listedBy(group, member)) === 2);
    await untilDelivered(group, member, member.owned);
    expect(member.logged.warnings).toContainEqual(withKeywords(`${secret} … until that is corrected`));
    for (const rule of rules) rule.stop();
    await group.settle();
    expect([await group.flaws(), lostIn(group)]).toEqual([FLAWLESS, []]);
  });

  it('waits for its first partitions although it may not see the plan of the group', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false, properties: LATEST }));
    const member = group.prepare();
    rewriteFor(group, member, 'ConsumerGroupDescribe', ({ groups }) => ({
      groups: groups.map(({ groupId }) => ({ groupId, errorCode: TOPIC_AUTHORIZATION_FAILED })),
    }));
    delayAssignment(group, member);
    await member.start();
    expect([member.owned.length, member.logged.warnings]).toEqual([4, []]);
  });

  it('starts without a warning when it gets no partition, and takes over when another member leaves', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ partitions: 1 }));
    const first = await group.join({
      properties: { 'group.remote.assignor': 'range', 'group.instance.id': 'first' },
    });
    const spare = group.prepare();
    delayAssignment(group, spare, 0);
    await spare.start();
    expect([spare.owned, spare.connector.state, spare.logged.warnings]).toEqual([[], 'running', []]);
    await first.connector.removeMessageStreams([group.topic]);
    await group.settle(spare);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('reads to the end of partitions that their owner releases only after it has its streams', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    const tap = cluster.taps.of(1);
    await produceToEach(group, 'a');
    const heal = dropHeartbeats(group, await group.join({ consume: false }));
    const member = await group.join({ consume: false, properties: CHECKING });
    expect([member.owned, member.logged.warnings]).toEqual([
      [],
      [withKeywords(`waits for ${group.topic}/ … crashed`)],
    ]);
    const values: string[] = [];
    const loop = member.stream().forEach(({ value }) => values.push(String(value)), { until: 'end' });
    const attempts = member.eventsOf('rebalance:started').length;
    await group.until(
      'two regular checks',
      () => member.eventsOf('rebalance:started').length >= attempts + 2,
    );
    await group.until('the problem', () =>
      member.connector.health().problems.some(({ code }) => code === 'NO_OWNER'),
    );
    heal();
    tap.proxy.cut();
    await loop;
    expect(values).toHaveLength(2);
    expect(values.sort()).toEqual(member.owned.map((at) => `a${at.slice(-1)}`));
  });

  it('comes to the end of an added topic of which it gets no partition', async () => {
    await using group = await TestGroup.on(
      cluster,
      consumerGroup({ load: false, properties: { 'group.remote.assignor': 'range' } }),
    );
    const taken = await addTopic(group, 1);
    await group.join({ topics: { [taken]: 1 }, properties: { 'group.instance.id': 'first' } });
    const member = await group.join();
    const [stream] = (await member.connector.addMessageStreams({ [taken]: 1 })).get(taken) ?? [];
    let isOver = false;
    void stream?.forEach(() => undefined, { until: 'end' }).then(() => (isOver = true));
    await group.until('the end', () => isOver);
    expect(member.owned).toHaveLength(4);
  });
});
