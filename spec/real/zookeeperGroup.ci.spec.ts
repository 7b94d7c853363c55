import { endsOf, inKafka, newGroup } from '../integration/support/migration';
import { lostSessions } from '../support/checker/excuses';
import type { RealCluster } from '../support/cluster/RealCluster';
import { startCluster } from '../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';

const LIGHT_LOAD = { pauseMs: 150 };
/** Does not expire on a busy machine. */
const LONG_SESSION = { 'zookeeper.session.timeout.ms': 60_000 };

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await startCluster({ on: 'real', kafka: '3.9.1', brokers: 2 });
});

afterAll(() => cluster.stop());

describe('a ZooKeeper group on Kafka 3.9', () => {
  it('takes over from a member that is killed, and repeats only what it had not committed', async () => {
    await using group = await TestGroup.on(cluster, { load: LIGHT_LOAD });
    const survivor = await group.join({ properties: LONG_SESSION });
    const victim = await group.joinProcess({ properties: { 'zookeeper.session.timeout.ms': 15_000 } });
    await group.settle();
    await group.until('a commit', () => victim.eventsOf('offsets:committed').length > 0);
    expect(survivor.owned).toHaveLength(2);

    await group.kill(victim);
    // On a busy machine, its session may have expired before.
    group.excuse(lostSessions(victim));
    await group.settle();

    expect(survivor.owned).toHaveLength(4);
    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
  });

  it.each(['zookeeper', 'kafka'] as const)(
    'with offsets in %s moves to the coordinator, back, and there for good',
    async (store) => {
      await using group = await newGroup({ store }, cluster);
      await group.join();
      await group.join({ properties: { 'rebalance.protocol': 'cooperative' } });
      await group.settle();

      for (const step of ['switch', 'back', 'switch', 'finish'] as const) {
        await group[step]();
        await group.settle();
      }

      expect(await group.end()).toEqual(FLAWLESS);
      expect(await inKafka(group)).toEqual(await endsOf(group));
      await using zookeeper = await cluster.zookeeper();
      expect(await zookeeper.exists(group.paths.root)).toBe(false);
    },
  );

  // Last, because the broker stays down.
  it('follows the election of new leaders without losing or repeating a message', async () => {
    const topics = { replicated: { assignment: Array.from({ length: 4 }, () => [2, 1]) } };
    await using group = await TestGroup.on(cluster, { topics, load: LIGHT_LOAD, properties: LONG_SESSION });
    await group.join();
    await group.join();
    await group.settle();
    await untilLeader(group, 2, [1, 2]);

    await cluster.stopBroker(2);
    await untilLeader(group, 1, [1]);
    await group.settle();

    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
  });
});

/** Resolves when the controller has recorded this leader and these in-sync replicas for each partition. */
async function untilLeader(group: TestGroup, id: number, inSync: readonly number[]): Promise<void> {
  await using zookeeper = await cluster.zookeeper();
  for (const partition of group.partitions) {
    await group.until(`broker ${id} as the leader of partition ${partition}`, async () => {
      const node = await zookeeper.get(`/brokers/topics/${group.topic}/partitions/${partition}/state`);
      const { leader, isr } = JSON.parse(String(node?.data)) as { leader: number; isr: number[] };
      return leader === id && inSync.every((replica) => isr.includes(replica));
    });
  }
}
