import { Whitelist, ZookeeperConsumerConnector } from '../../../lib';
import { GroupAdmin } from '../../../lib/admin';
import { silentLogger } from '../../../lib/common/logger';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { SETTINGS } from '../../support/group/everyKind';
import { MigratingGroup } from '../../support/group/MigratingGroup';
import type { JoinOptions } from '../../support/group/TestGroup';
import { warningsDuring } from '../../support/warningsDuring';
import { containing, LONG_TIMEOUT } from '../../support/zkconsumer';
import { KraftTopic } from '../support/KraftTopic';

/* In each test, the new topic has more messages than the old one, so that the old offset lies inside its log. */

const IN_ZOOKEEPER: JoinOptions = { properties: SETTINGS.zookeeper };

let cluster: EmbeddedCluster;
let group: MigratingGroup<EmbeddedCluster>;
let topic: KraftTopic;

beforeAll(async () => {
  cluster = await startCluster({ kafka: '4' });
});
afterAll(() => cluster.stop());

beforeEach(async () => {
  group = await MigratingGroup.on(cluster, { partitions: 1, load: false });
  topic = new KraftTopic(group);
  topic.produce('old 0', 'old 1');
});
afterEach(() => group[Symbol.asyncDispose]());

describe('a topic that is recreated on KRaft brokers while its ZooKeeper group is stopped', () => {
  it.each<[string, JoinOptions['properties']]>([
    ['offsets in ZooKeeper', SETTINGS.zookeeper],
    ['dual commit', SETTINGS.dual],
    ['no membership', { ...SETTINGS.groupless, 'offsets.storage': 'zookeeper' }],
  ])('is read from its first message, each time and only once, with %s', async (_, properties = {}) => {
    const read = (): Promise<unknown[]> => topic.readBy(group.join({ properties }));
    await read();
    expect(topic.stored).toMatch(/^\{"id":"[^"]+"\}$/);
    topic.recreateWith('a', 'b', 'c');
    expect(await read()).toEqual(['a', 'b', 'c']);
    topic.recreateWith('d', 'e', 'f', 'g');
    expect(await read()).toEqual(['d', 'e', 'f', 'g']);
    topic.produce('h');
    expect(await read()).toEqual(['h']);
  });

  it('is reported, and read from its first message even with latest', async () => {
    await topic.readBy(group.join(IN_ZOOKEEPER));
    topic.recreateWith('a', 'b', 'c');
    const member = await group.join({
      properties: { ...SETTINGS.zookeeper, 'auto.offset.reset': 'largest' },
    });
    expect(await topic.readBy(member)).toEqual(['a', 'b', 'c']);
    expect(member.eventsOf('topic:recreated')).toEqual([{ topic: group.topic }]);
  });
});

it('many recreated topics cause no warning about leaked listeners', async () => {
  const topics = Array.from({ length: 15 }, (_, n) => `${group.topic}-${n}`);
  const read = async (): Promise<void> => {
    for (const name of topics) {
      cluster.createTopic(name);
      cluster.produce(name, ['a']);
    }
    const connector = new ZookeeperConsumerConnector(
      {
        'zookeeper.connect': cluster.zookeeperConnect,
        'bootstrap.servers': cluster.bootstrapServers,
        'group.id': 'many',
      },
      { logger: silentLogger },
    );
    const seen: string[] = [];
    try {
      const [stream] = await connector.createMessageStreamsByFilter(new Whitelist(`${group.topic}-.*`), 1);
      await stream?.forEach((message) => seen.push(message.topic), { until: 'end' });
    } finally {
      await connector.shutdown();
    }
    expect(seen.sort()).toEqual([...topics].sort());
  };
  await read();
  for (const name of topics) cluster.deleteTopic(name);
  expect(await warningsDuring(read)).toEqual([]);
});

describe('the admin tools, after such a recreation,', () => {
  beforeEach(async () => {
    await topic.readBy(group.join(IN_ZOOKEEPER));
    topic.recreateWith('a', 'b', 'c', 'd');
  });

  it('write offsets that the next member keeps', async () => {
    await group.admin.resetOffsets(group.name, { topics: [group.topic], to: { offset: 3 }, execute: true });
    expect(await topic.readBy(group.join(IN_ZOOKEEPER))).toEqual(['d']);
  });

  it('change nothing in a dry run', async () => {
    const before = topic.stored;
    await group.admin.resetOffsets(group.name, { topics: [group.topic], to: 'latest' });
    expect(topic.stored).toBe(before);
  });

  it('refuse to shift the old offsets', async () => {
    const reset = group.admin.resetOffsets(group.name, {
      topics: [group.topic],
      to: { shiftBy: -1 },
      execute: true,
    });
    await expect(reset).rejects.toThrow('belong to an earlier topic');
  });

  it('export the old offsets with a warning, and an import with skipUnread makes them valid, as for a copy of the log', async () => {
    const warn = jest.fn();
    const admin = new GroupAdmin(
      { 'zookeeper.connect': cluster.zookeeperConnect, 'bootstrap.servers': cluster.bootstrapServers },
      { ...LONG_TIMEOUT, logger: { ...silentLogger, warn } },
    );
    const offsets = await admin.exportOffsets(group.name);
    expect(warn.mock.calls.map(([text]: unknown[]) => text)).toEqual([containing('has another id')]);
    await expect(admin.importOffsets(group.name, offsets)).rejects.toThrow('created again');
    await admin.importOffsets(group.name, offsets, { skipUnread: true });
    await admin.exportOffsets(group.name);
    expect(warn).toHaveBeenCalledTimes(1);
    expect(await topic.readBy(group.join(IN_ZOOKEEPER))).toEqual(['c', 'd']);
  });
});

it("the admin tools store the topic's id with a group's first offsets", async () => {
  const offsets = [{ topic: group.topic, partition: 0, nextOffset: 2 }];
  const where = { 'zookeeper.connect': group.zookeeperConnect, 'bootstrap.servers': group.bootstrapServers };
  await new GroupAdmin({ ...where, 'offsets.storage': 'zookeeper' }, LONG_TIMEOUT).importOffsets(
    group.name,
    offsets,
  );
  topic.recreateWith('a', 'b', 'c');
  expect(await topic.readBy(group.join(IN_ZOOKEEPER))).toEqual(['a', 'b', 'c']);
});

describe('a migration on KRaft brokers', () => {
  /** Reads the old topic, switches to the coordinator, and stops there. */
  async function stopAtCoordinator(): Promise<void> {
    const member = await group.join();
    await topic.receivedBy(member);
    await group.switch();
    await member.stop();
  }

  it('does not copy the offsets of a deleted topic to Kafka when it switches', async () => {
    await topic.readBy(group.join(IN_ZOOKEEPER));
    topic.recreateWith('a', 'b', 'c');
    await group.createTopics({ [`${group.topic}-other`]: 1 });
    const other = await group.join({ topics: { [`${group.topic}-other`]: 1 } });
    await group.switch(other);
    expect(await topic.readBy(group.join())).toEqual(['a', 'b', 'c']);
  });

  it("does not fall back on ZooKeeper's copy of such offsets, and keeps the new ones when it moves back", async () => {
    await stopAtCoordinator();
    topic.recreateWith('a', 'b', 'c');
    const member = await group.join();
    await topic.receivedBy(member);
    await group.back(member);
    topic.produce('d');
    expect(await topic.readBy(member)).toEqual(['a', 'b', 'c', 'd']);
    topic.produce('e');
    expect(await topic.readBy(group.join())).toEqual(['e']);
  });

  it('does not copy such offsets to Kafka when it finishes', async () => {
    await stopAtCoordinator();
    topic.recreateWith('a', 'b', 'c');
    await group.admin.finishMigration(group.name);
    expect(await topic.readBy(group.join({ properties: SETTINGS.coordinator }))).toEqual(['a', 'b', 'c']);
  });

  it("marks the recreation before it updates ZooKeeper's copy, which a later mark would invalidate", async () => {
    await stopAtCoordinator();
    topic.recreateWith('a', 'b', 'c');
    await topic.readBy(group.join({ properties: SETTINGS.coordinator }));
    await group.createTopics({ [`${group.topic}-other`]: 1 });
    await group.join({ topics: { [`${group.topic}-other`]: 1 } });
    const node = group.offset(0);
    await group.until('the copy', () => cluster.znodes(node).get(node) === '3');
    expect(topic.stored).toMatch(/^\{"topic_id":/);
  });

  it("stores the topic's id with the copies of offsets that were committed only to Kafka", async () => {
    const member = await group.join({
      properties: { 'offsets.storage': 'kafka', 'dual.commit.enabled': false },
    });
    await topic.receivedBy(member);
    await member.connector.commitOffsets();
    expect(topic.stored).toBeUndefined();
    await group.switch();
    expect(topic.stored).toMatch(/^\{"id":/);
  });

  it("stores the topic's id when it updates ZooKeeper's copy for a topic that was added at the coordinator", async () => {
    await group.createTopics({ [`${group.topic}-other`]: 1 });
    const other = await group.join({ topics: { [`${group.topic}-other`]: 1 } });
    await group.switch(other);
    await topic.readBy(group.join());
    topic.recreateWith('a', 'b', 'c');
    await other.stop();
    expect(topic.stored).toMatch(/"id":/);
    expect(await topic.readBy(group.join())).toEqual(['a', 'b', 'c']);
  });
});
