import { encodeRegistration } from '../../../lib/group/zookeeper/registration';
import type { TestCluster } from '../../support/cluster/TestCluster';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { joinTraced, tracedMember } from '../../support/group/tracedMember';
import type { CollectedMessage } from '../../support/members/LocalMember';
import { offsetsIn, range } from '../../support/members/readOn';
import { nextInOrder } from '../../support/order';
import { NODE_EXISTS } from '../../support/proxy/zookeeperFrames';
import type { ZookeeperRecord } from '../../support/proxy/ZookeeperTap';
import { changes, isCommit, produce, untilRebalanced } from '../support/rebalances';

/** Longer than any wait of these specs. */
const ENDLESS_MS = 3_600_000;

describe('on Kafka 0.8.2.2', () => {
  useCluster({ kafka: '0.8.2.2' });

  describe('a message being processed when a rebalance starts', () => {
    /** A is still processing offset 4 of partition 1, which B will take over, and has fetched more of both. */
    async function stuck(group: TestGroup<TestCluster>, drainMs: number) {
      await produce(group, 10);
      let free: () => void = () => undefined;
      const freed = new Promise<void>((resolve) => (free = resolve));
      const handle = ({ partition, offset }: CollectedMessage): Promise<void> | undefined =>
        partition === 1 && offset === 4 ? freed : undefined;
      const properties = { 'rebalance.drain.timeout.ms': drainMs, 'rebalance.backoff.ms': 100 };
      const a = await tracedMember(group, 'a', { handle, properties });
      await a.start();
      await group.until('the slow message', () => offsetsIn(a.messages, 1).includes(4));
      await produce(group, 10, [0]);
      await group.until('the fetch of more messages', () =>
        a.connector.ownedPartitions().some(({ highWatermark }) => highWatermark === 20),
      );
      const b = await tracedMember(group, 'b', { properties });
      const starting = b.start();
      const conflicts = (): ZookeeperRecord[] =>
        b.zookeeper.of('create', group.owner(1)).filter(({ error }) => error === NODE_EXISTS);
      const end = async (): Promise<void> => {
        free();
        await starting;
      };
      return { a, b, starting, free, conflicts, [Symbol.asyncDispose]: end };
    }

    it('delays the rebalance, counts as processed, and is not repeated by the next owner', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2 });
      await using scene = await stuck(group, ENDLESS_MS);
      const { a, b, starting, free, conflicts } = scene;
      // B has tried twice: A keeps the partition while it processes the message.
      await group.until('conflicts of B', () => conflicts().length >= 2);
      const since = nextInOrder();
      expect(changes(a, 0).filter((change) => change.startsWith('delete'))).toEqual([]);
      free();
      await starting;
      await group.until('the remaining messages', () => a.messages.length + b.messages.length >= 30);
      expect(offsetsIn(a.messages, 0)).toEqual(range(0, 20));
      expect(offsetsIn(a.messages, 1)).toEqual(range(0, 5));
      expect(offsetsIn(b.messages, 1)).toEqual(range(5, 10));
      expect(
        a.zookeeper.records.find((record) => record.sentAt > since && isCommit(group, record)),
      ).toBeDefined();
      expect(b.zookeeper.of('getData', group.offset(1)).map(({ data }) => data)).toEqual(['5']);
    });

    it('delays the rebalance by at most rebalance.drain.timeout.ms, and is not committed if it finishes later', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2 });
      await using scene = await stuck(group, 300);
      const { a, b, starting, free } = scene;
      await starting;
      await group.until('the repeated message and the rest', () => offsetsIn(b.messages, 1).length === 6);
      expect(offsetsIn(b.messages, 1)).toEqual(range(4, 10));
      await group.untilOwned(a, [0]);
      const since = nextInOrder();
      const [released] = a.zookeeper.of('delete', group.owner(1));
      expect(released).toBeDefined();
      free();
      await produce(group, 5, [0]);
      await group.until('later messages of A', () => offsetsIn(a.messages, 0).length >= 25);
      await a.connector.commitOffsets();
      await a.stop();
      expect(changes(a, since)).toContain(`setData ${group.offset(0)}`);
      expect(changes(a, released?.sentAt ?? 0)).not.toContain(`setData ${group.offset(1)}`);
      expect(offsetsIn(a.messages, 0)).toEqual(range(0, 25));
      expect(offsetsIn(a.messages, 1)).toEqual(range(0, 5));
      expect(a.errors).toEqual([]);
    });

    it('delays the assignment, which includes members that join in the meantime', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2 });
      await using scene = await stuck(group, ENDLESS_MS);
      const { a, b, starting, free } = scene;
      const seen = await group.until('a rebalance of A', () =>
        a
          .timedEventsOf('rebalance:started')
          .find(({ payload: { trigger } }) => trigger === 'members-changed'),
      );
      await group.until('the first read of the topic by A', () =>
        a.zookeeper
          .of('getData', `/brokers/topics/${group.topic}`)
          .some(({ respondedAt }) => respondedAt > seen.at),
      );
      // Its id sorts first, so the partitions of all other members change.
      const first = group.paths.id(`${group.name}_0`);
      const subscription = new Map([[group.topic, 1]]);
      await zookeeper.create(first, encodeRegistration({ subscription, pattern: 'static', timestampMs: 0 }));
      free();
      const finished = await untilRebalanced(group, a, seen.at);
      expect(finished.payload.owned.map(({ partition }) => partition)).toEqual([1]);
      await zookeeper.remove(first);
      await starting;
      await group.untilOwned(a, [0]);
      await group.untilOwned(b, [1]);
    });

    it('does not delay the release of a lost session’s partitions, and is never committed', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2, startAt: 0 });
      await using scene = await stuck(group, ENDLESS_MS);
      const { a, b, starting, free, conflicts } = scene;
      await group.until('a conflict of B', () => conflicts().length > 0);
      const { ephemeralOwner = '' } = (await zookeeper.get(group.owner(1))) ?? {};
      await cluster.expireSession(ephemeralOwner);
      await group.until('the loss of the partitions', () => a.eventsOf('partitions:lost').length === 1);
      expect(a.owned).toEqual([]);
      await starting;
      await group.until('all messages at B', () => b.messages.length === 30);
      free();
      await group.untilOwned(a, [0]);
      await group.untilOwned(b, [1]);
      expect(a.zookeeper.records.filter((record) => isCommit(group, record))).toEqual([]);
      expect(offsetsIn(a.messages, 1)).toEqual(range(0, 5));
      expect((await zookeeper.get(group.offset(1)))?.data?.toString()).toBe('10');
    });
  });

  describe('a commit during a rebalance', () => {
    it('waits until the rebalance ends, and is rejected for a partition that has moved', async () => {
      await using group = await TestGroup.on(cluster, { partitions: 2, startAt: 0 });
      await produce(group, 10);
      const a = await joinTraced(group, 'a');
      await group.until('the messages', () => a.messages.length === 20);
      const hold = a.zookeeper.hold(({ op, path }) => op === 'create' && path === group.owner(0));
      const b = await joinTraced(group, 'b');
      await hold.held;
      await group.untilOwned(b, [1]);
      const since = nextInOrder();
      const settled: string[] = [];
      const commit = (partition: number): Promise<unknown> =>
        a.connector.commitOffsets([{ topic: group.topic, partition, nextOffset: 11 }]).then(
          () => settled.push(`${partition}`),
          (error: unknown) => (settled.push(`${partition} refused`), error),
        );
      const kept = commit(0);
      const moved = commit(1);
      await zookeeper.exists(group.owner(0)); // enough time for a commit that does not wait
      expect(changes(a, since)).toEqual([]);
      expect(settled).toEqual([]);
      hold.release();
      await kept;
      expect(await moved).toMatchObject({ code: 'NOT_OWNED', context: { partition: 1 } });
      expect(settled.sort()).toEqual(['0', '1 refused']);
      const writes = changes(a, since).filter((change) => change.startsWith('setData'));
      expect(writes).toEqual([`setData ${group.offset(0)}`]);
    });
  });
});
