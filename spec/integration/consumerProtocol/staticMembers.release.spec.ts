import { KAFKA_4 } from '../../support/cluster/clusterKinds';
import { startCluster, type Started } from '../../support/cluster/startCluster';
import type { Brokers } from '../../support/cluster/TestCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import {
  delayAssignment,
  describeGroup,
  HEARTBEAT,
  heartbeatsOf,
  listedBy,
} from '../support/consumerProtocol';
import { consumerGroup, LATEST, SHORT_CONSUMER_SESSIONS, tappedKafka4 } from '../support/coordinatorOptions';
import { addTopic, untilLost } from '../support/groupSteps';
import { rewriteFor } from '../support/groupTap';
import { goneFrom, lostIn } from '../support/partitionLists';

const STATIC = { properties: { 'group.instance.id': 'one' } };

describe.each(KAFKA_4)('on Kafka %s, a static member with the consumer protocol', (kafka) => {
  let cluster: Started<Brokers>;
  beforeAll(async () => {
    cluster = await startCluster(tappedKafka4(kafka));
  });
  afterAll(() => cluster.stop());

  it('gets its partitions back after a restart, and nothing else moves', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const [other, first] = [await group.join(), await group.join(STATIC)];
    await group.settle();
    const [owned, events] = [first.owned, other.eventsOf('rebalance:started').length];
    await group.leave(first);
    expect(heartbeatsOf(group, first).at(-1)).toMatchObject({ memberEpoch: -2, instanceId: 'one' });
    expect(await listedBy(group, other)).toBe(2);
    const second = await group.join(STATIC);
    expect([second.owned, second.logged.warnings]).toEqual([owned, []]);
    expect(await group.flaws()).toEqual(FLAWLESS);
    expect(other.eventsOf('rebalance:started')).toHaveLength(events);
  });

  it('reads other topics after a restart', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false, properties: LATEST }));
    await group.leave(await group.join(STATIC));
    const topic = await addTopic(group, 2);
    const second = await group.join({ ...STATIC, topics: { [topic]: 1 } });
    expect([second.owned, second.logged.warnings]).toEqual([[`${topic}/0`, `${topic}/1`], []]);
  });

  it('is not locked out by itself when the response to its join is lost', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const tap = cluster.taps.of(1);
    const member = group.prepare(STATIC);
    const join = tap.hold(HEARTBEAT, member.consumerId);
    const starting = member.start();
    await join.arrived;
    tap.proxy.cut();
    await group.settle(await starting);
    // A member that waits for the end of a session says so.
    expect(member.logged.warnings).not.toContainEqual(withKeywords('predecessor'));
  });

  it('is not locked out by itself when its epoch is fenced', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const member = await group.join(STATIC);
    rewriteFor(group, member, HEARTBEAT, (response, changed) =>
      changed === 0 ? { ...response, memberEpoch: 1_000 } : undefined,
    );
    await untilLost(group, member);
    await group.settle();
    expect(member.logged.warnings).not.toContainEqual(withKeywords('predecessor'));
  });

  it('ends with an error when a classic member takes its instance id', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup({ load: false }));
    await group.join();
    const member = await group.join(STATIC);
    await group.join({ properties: { ...STATIC.properties, 'group.protocol': 'classic' } });
    await member.connector.closed;
    expect(member.eventsOf('connector:closed')).toMatchObject([
      { error: { message: withKeywords('FENCED_INSTANCE_ID … unique') } },
    ]);
    expect((await describeGroup(group)).members).toHaveLength(2);
  });

  it('gives its partitions up for good while none of its streams is read', async () => {
    await using group = await TestGroup.on(cluster, consumerGroup());
    const silent = await group.join({
      consume: false,
      properties: { ...STATIC.properties, 'max.poll.interval.ms': 2_000 },
    });
    await group.until('the leave', () => heartbeatsOf(group, silent).at(-1)?.memberEpoch === -1);
    await group.settle(await group.join());
    silent.consume();
    await group.settle();
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});

describe.each(KAFKA_4)(
  'on Kafka %s with short sessions, a static member with the consumer protocol',
  (kafka) => {
    let cluster: Started<Brokers>;
    beforeAll(async () => {
      cluster = await startCluster(tappedKafka4(kafka, SHORT_CONSUMER_SESSIONS));
    });
    afterAll(() => cluster.stop());

    it('waits for the session of a predecessor that has crashed, and then for its partitions', async () => {
      await using group = await TestGroup.on(cluster, consumerGroup());
      const crashing = await group.joinProcess(STATIC);
      await group.settle();
      await group.kill(crashing);
      const member = group.prepare(STATIC);
      delayAssignment(group, member);
      await member.start();
      expect(member.owned).toHaveLength(4);
      expect(member.logged.warnings).toEqual([withKeywords('cannot join yet … 4000 ms … predecessor')]);
      expect(await group.flaws()).toEqual(FLAWLESS);
    });

    it('reads on while a second process with its instance id is refused', async () => {
      await using group = await TestGroup.on(cluster, consumerGroup());
      const first = await group.join(STATIC);
      await expect(group.join(STATIC)).rejects.toMatchObject({
        code: 'BROKER_ERROR',
        message: withKeywords('UNRELEASED_INSTANCE_ID … group.instance.id … unique'),
      });
      await group.settle(first);
      expect([await group.flaws(), goneFrom(first, 'released'), lostIn(group)]).toEqual([FLAWLESS, [], []]);
    });
  },
);
