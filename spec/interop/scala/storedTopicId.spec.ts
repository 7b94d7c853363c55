import { startCluster } from '../../support/cluster/startCluster';
import { JvmMember } from '../../support/jvm/JvmMember';
import { NodeMember } from '../../support/members/NodeMember';
import { Producer } from '../../support/produce/Producer';
import { waitFor } from '../../support/waitFor';

const RELEASE = '0.8.2.2';
const PROPERTIES = { 'auto.offset.reset': 'smallest' } as const;

// Scala members find their brokers only in ZooKeeper, so they meet a stored topic id only if a cluster's move to KRaft
// was rolled back. The spec writes what our members would have left.
it("a Scala member and ours continue at each other's offsets below a stored topic id", async () => {
  await using cluster = await startCluster({ on: 'real', kafka: RELEASE });
  await using zookeeper = await cluster.zookeeper();
  const producer = new Producer({ brokers: cluster.brokers });
  try {
    for (const [name, data] of Object.entries({
      stored: '{"id":"A"}',
      marked: '{"topic_id":"B","id":"B"}',
    })) {
      const node = `/consumers/${name}/offsets/${name}`;
      const place = { zookeeperConnect: cluster.zookeeperConnect, group: name, topics: { [name]: 1 } };
      await cluster.createTopic(name, { partitions: 1 });
      await producer.send(name, 0, [{ value: 'processed' }]);
      await zookeeper.mkdirp(node);
      await zookeeper.set(node, data);
      await zookeeper.create(`${node}/0`, '1');

      for (const [turn, kind] of ['scala', 'ours'].entries()) {
        await producer.send(name, 0, [{ value: kind }]);
        await using member =
          kind === 'scala'
            ? await JvmMember.start({ ...place, release: RELEASE, properties: PROPERTIES })
            : await NodeMember.start({ ...place, properties: PROPERTIES });
        const offsets = (): number[] => member.messages.map(({ offset }) => offset);
        await waitFor(() => offsets().includes(turn + 1), {
          timeoutMs: 90_000,
          description: 'the new message',
          details: () => member.log,
        });
        await member.stop();
        expect([offsets(), member.errors]).toEqual([[turn + 1], []]);
      }
      const tree = await zookeeper.tree(node);
      expect([tree.get(node), tree.get(`${node}/0`)]).toEqual([data, '3']);
    }
  } finally {
    producer.close();
  }
});
