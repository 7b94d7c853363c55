import { encodeRegistration } from '../../../lib/group/zookeeper/registration';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { joinTraced } from '../../support/group/tracedMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { nextInOrder } from '../../support/order';
import { namesInOrder, rebalanceTo, STEPS, stepsIn } from '../../support/orderOfRebalance';
import { changes, isCommit, produce, untilRebalanced } from '../support/rebalances';

/** Triggers the topic's watches without changing anything. */
async function touchTopic(group: TestGroup): Promise<void> {
  const path = `/brokers/topics/${group.topic}`;
  const node = await zookeeper.get(path);
  await zookeeper.set(path, node?.data ?? '');
}

describe('on Kafka 0.8.2.2', () => {
  useCluster({ kafka: '0.8.2.2' });

  describe('a rebalance with an unchanged assignment', () => {
    it('leaves everything as it is when a topic node is rewritten with the same data', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 3, startAt: 0 });
      await produce(group, 5);
      const a = await joinTraced(group, 'a');
      await group.until('the messages', () => a.messages.length === 15);
      const since = nextInOrder();
      await touchTopic(group);
      const finished = await untilRebalanced(group, a, since);
      expect(finished.payload).toMatchObject({ changed: false, owned: { length: 3 } });
      await produce(group, 5);
      await group.until('the next messages', () => a.messages.length === 30);
      expect(changes(a, since)).toEqual([]);
      expect(a.timedEventsOf('rebalance:started').at(-1)?.payload.trigger).toBe('topic-changed');
      expect(a.timedEventsOf('rebalance:step').filter(({ at }) => at > since)).toEqual([]);
    });

    it('leaves everything as it is when a member joined and left before anyone noticed', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 3, startAt: 0 });
      const a = await joinTraced(group, 'a');
      const since = nextInOrder();
      const hold = a.zookeeper.hold(({ op, path }) => op === 'event' && path === group.paths.ids);
      const other = group.paths.id(`${group.name}_other`);
      const subscription = new Map([[group.topic, 1]]);
      await zookeeper.create(other, encodeRegistration({ subscription, pattern: 'static', timestampMs: 0 }));
      await hold.held;
      await zookeeper.remove(other);
      hold.release();
      const finished = await untilRebalanced(group, a, since);
      expect(finished.payload).toMatchObject({ changed: false, owned: { length: 3 } });
      expect(changes(a, since)).toEqual([]);
    });

    it('runs all steps when an owner node is missing', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 3, startAt: 0 });
      const a = await joinTraced(group, 'a');
      const { ephemeralOwner } = (await zookeeper.get(group.owner(0))) ?? {};
      await zookeeper.remove(group.owner(1));
      const since = nextInOrder();
      await touchTopic(group);
      const finished = await untilRebalanced(group, a, since);
      expect(finished.payload).toMatchObject({ changed: true, owned: { length: 3 } });
      expect(await zookeeper.get(group.owner(1))).toMatchObject({ ephemeralOwner });
    });
  });

  describe('a partition that is claimed again', () => {
    const properties = { 'auto.commit.enable': false } as const;

    it('continues at the same position, even if nothing was ever committed', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2 });
      await produce(group, 10);
      const a = await joinTraced(group, 'a', { properties });
      await group.until('the messages', () => a.messages.length === 20);
      const b = await joinTraced(group, 'b', { properties });
      await group.untilOwned(a, [0]);
      await group.until('the messages of B', () => offsetsIn(b.messages, 1).length === 10);
      await produce(group, 5);
      await group.until('the next messages of A', () => offsetsIn(a.messages, 0).length >= 15);
      await group.until('the next messages of B', () => offsetsIn(b.messages, 1).length >= 15);
      expect(offsetsIn(a.messages, 0)).toEqual(range(0, 15));
      expect(offsetsIn(b.messages, 1)).toEqual(range(0, 15));
      const writes = [...changes(a, 0), ...changes(b, 0)];
      expect(writes.filter((change) => change.includes(group.paths.offsets))).toEqual([]);
      const steps = STEPS.filter((step) => step !== 'commit');
      const span = rebalanceTo(a, [0]);
      expect(span && stepsIn(a, span).map(({ step }) => step)).toEqual(steps);
    });

    it('continues at the committed offset if another client has changed it', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2 });
      await produce(group, 10);
      const a = await joinTraced(group, 'a', { properties });
      await group.until('the messages', () => a.messages.length === 20);
      await zookeeper.mkdirp(group.offset(0));
      await zookeeper.set(group.offset(0), '7');
      const b = await joinTraced(group, 'b', { properties });
      await group.untilOwned(a, [0]);
      await group.until('the messages of A again', () => offsetsIn(a.messages, 0).length >= 13);
      expect(offsetsIn(a.messages, 0)).toEqual([...range(0, 10), ...range(7, 10)]);
      await b.stop();
    });
  });

  describe('a session that the server has expired', () => {
    it('commits nothing and owns nothing, and the next session continues without repeating a message', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2, startAt: 0 });
      await produce(group, 10);
      const a = await joinTraced(group, 'a');
      await group.until('the messages', () => a.messages.length === 20);
      let owned: readonly unknown[] = ['not called'];
      a.connector.on('partitions:lost', () => (owned = a.connector.ownedPartitions()));
      const since = nextInOrder();
      const { ephemeralOwner = '' } = (await zookeeper.get(group.owner(0))) ?? {};
      await cluster.expireSession(ephemeralOwner);
      const finished = await untilRebalanced(group, a, since);
      expect(finished.payload).toMatchObject({ changed: true, owned: { length: 2 } });
      expect(owned).toEqual([]);
      expect(a.zookeeper.records.filter((record) => isCommit(group, record))).toEqual([]);
      expect((await zookeeper.get(group.owner(0)))?.ephemeralOwner).not.toBe(ephemeralOwner);
      const lost = a.timedEventsOf('session:lost')[0]?.at ?? Infinity;
      const gone = a.timedEventsOf('partitions:lost')[0]?.at ?? Infinity;
      const claimed = a.zookeeper.of('create', group.owner(0)).at(-1)?.sentAt ?? -1;
      const order = { 'session lost': lost, 'partitions lost': gone, 'claimed again': claimed };
      expect(namesInOrder(order)).toEqual(Object.keys(order));

      await produce(group, 5);
      await group.until('the next messages', () => a.messages.length >= 30);
      for (const partition of group.partitions)
        expect(offsetsIn(a.messages, partition)).toEqual(range(0, 15));
      await a.stop();
      expect((await zookeeper.get(group.offset(0)))?.data?.toString()).toBe('15');
    });
  });
});
