import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { ZookeeperAdmin } from '../../support/cluster/ZookeeperAdmin';
import { JvmMember, type JvmRelease } from '../../support/jvm/JvmMember';
import { NodeMember } from '../../support/members/NodeMember';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';
import { isFull } from '../../support/isFull';

const LIMIT_MS = 90_000;

/** Where offsets are stored. All members of a group must use the same setting. */
const STORAGES = {
  zookeeper: { 'offsets.storage': 'zookeeper' },
  kafka: { 'offsets.storage': 'kafka', 'dual.commit.enabled': 'false' },
  both: { 'offsets.storage': 'kafka', 'dual.commit.enabled': 'true' },
} as const;
type Storage = keyof typeof STORAGES;

// Connectors since 0.10 cannot read from brokers before 0.10.
const ALL_PLACES: readonly [string, readonly JvmRelease[]][] = [
  ['0.8.2.2', ['0.8.2.2']],
  ['1.1.1', ['0.8.2.2', '0.10.2.2', '1.1.1']],
  ['3.9.1', ['0.8.2.2', '0.10.2.2', '1.1.1']],
];
const PLACES = ALL_PLACES.filter(([kafka]) => isFull() || kafka !== '1.1.1');

describe.each(PLACES)('offsets in a group of JVM and Node members on Kafka %s', (kafka, releases) => {
  let cluster: RealCluster;
  let producer: Producer;
  let zookeeper: ZookeeperAdmin;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka });
    producer = new Producer({ brokers: cluster.brokers });
    zookeeper = await cluster.zookeeper();
  });

  afterAll(async () => {
    producer.close();
    await zookeeper.close();
    await cluster.stop();
  });

  const cells = releases.flatMap((release) =>
    (Object.keys(STORAGES) as Storage[]).map((storage) => ({ release, storage })),
  );

  it.each(cells)(
    'tell the next member where to continue, including offset 0, and do not exist for partitions that nobody has read: connector $release, stored in $storage',
    async ({ release, storage }) => {
      const topic = `${storage}-${release}`;
      const place = { zookeeperConnect: cluster.zookeeperConnect, group: topic, topics: { [topic]: 1 } };
      /** By partition: the end of the log. */
      const ends: number[] = [];
      const produce = async (partition: number, count: number): Promise<void> => {
        const messages = Array.from({ length: count }, (_, n) => ({ value: `${partition} ${n}` }));
        await producer.send(topic, partition, messages);
        ends[partition] = (ends[partition] ?? 0) + count;
      };

      /**
       * Starts a member, reads to the end and stops. `starts` has the first offset by partition; null means: only
       * messages that arrive after the member has started.
       */
      const read = async (kind: 'jvm' | 'node', starts: readonly (number | null)[]): Promise<void> => {
        // Without a stored offset the member would start at the end and miss the existing messages.
        const reset = starts.length === 3 ? 'smallest' : 'largest';
        const properties = { ...STORAGES[storage], 'auto.offset.reset': reset } as const;
        await using member =
          kind === 'jvm'
            ? await JvmMember.start({ ...place, release, properties })
            : await NodeMember.start({ ...place, properties });
        const offsetsOf = (partition: number): number[] =>
          member.messages.filter((one) => one.partition === partition).map(({ offset }) => offset);
        const hasRead = async (partition: number): Promise<boolean> => {
          // Produce until a message arrives after the member's start position.
          if (starts[partition] === null && offsetsOf(partition).length === 0) await produce(partition, 1);
          return offsetsOf(partition).at(-1) === (ends[partition] ?? 0) - 1;
        };
        for (const [partition, start] of starts.entries()) {
          if (start === (ends[partition] ?? 0)) continue;
          await waitFor(() => hasRead(partition), {
            timeoutMs: LIMIT_MS,
            intervalMs: 100,
            description: `the end of partition ${partition}`,
            details: () => `${offsetsOf(partition).join(' ')} of ${ends.join(' ')}\n${member.log}`,
          });
        }
        const before = [...ends];
        await member.stop();
        expect(member.errors).toEqual([]);
        for (const [partition, start] of starts.entries()) {
          const read = offsetsOf(partition);
          const first = start ?? read[0] ?? -1;
          const end = before[partition] ?? 0;
          expect(read).toEqual(Array.from({ length: end - first }, (_, n) => first + n));
        }
      };

      await cluster.createTopic(topic, { partitions: 3 });
      await produce(0, 5);
      await produce(1, 4);
      await read('jvm', [0, 0, 0]);
      await produce(0, 2);
      await produce(2, 3); // stored offset 0
      await cluster.addPartitions(topic, 4);
      await produce(3, 6); // no stored offset
      await read('node', [5, 4, 0, null]);
      await produce(1, 1);
      await produce(3, 2);
      const [, , , endOfThird = 0] = ends;
      await read('jvm', [7, 4, 3, endOfThird - 2]);
      await cluster.addPartitions(topic, 5);
      await produce(4, 6);
      await produce(0, 1);
      await read('jvm', [7, 5, 3, endOfThird, null]);
      await produce(2, 2);
      const [, , , , endOfFourth = 0] = ends;
      await produce(4, 1);
      await read('node', [8, 5, 3, endOfThird, endOfFourth]);

      const inZookeeper = await zookeeper.tree(`/consumers/${topic}/offsets/${topic}`);
      const positions = ends.map((_, partition) =>
        inZookeeper.get(`/consumers/${topic}/offsets/${topic}/${partition}`),
      );
      expect(positions).toEqual(storage === 'kafka' ? ends.map(() => undefined) : ends.map(String));
    },
  );
});
