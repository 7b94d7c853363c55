import type { EmbeddedCluster } from '../../lib/testing';
import { startCluster } from '../support/cluster/startCluster';
import { addressOf } from '../support/group/everyKind';
import { TestGroup } from '../support/group/TestGroup';
import { memberScriptOf } from '../support/members/memberScriptOf';
import type { NodeMember } from '../support/members/NodeMember';
import { LAST_OF_VERSION_1 } from '../support/previousRelease';
import { KraftTopic } from './support/KraftTopic';

describe('offsets in ZooKeeper on KRaft brokers, beside 1.5.1,', () => {
  let cluster: EmbeddedCluster;
  let group: TestGroup<EmbeddedCluster>;
  let topic: KraftTopic;

  const joinOld = async (): Promise<NodeMember> =>
    group.joinProcess({ script: await memberScriptOf(LAST_OF_VERSION_1) });

  beforeEach(async () => {
    cluster = await startCluster({ kafka: '4' });
    const properties = { ...addressOf(cluster), 'metadata.max.age.ms': 500 };
    group = await TestGroup.on(cluster, { partitions: 1, properties });
    topic = new KraftTopic(group);
    topic.produce('old');
  });

  afterEach(async () => {
    await group[Symbol.asyncDispose]();
    await cluster.stop();
  });

  it('stay valid while the releases take turns, before and after a recreation', async () => {
    expect([await topic.readBy(joinOld()), topic.stored]).toEqual([['old'], '']);
    topic.produce('a');
    expect(await topic.readBy(group.join())).toEqual(['a']);
    expect(topic.stored).toMatch(/^\{"id":/);
    topic.produce('b');
    expect(await topic.readBy(joinOld())).toEqual(['b']);

    topic.recreateWith('c', 'd', 'e', 'f');
    expect(await topic.readBy(group.join())).toEqual(['c', 'd', 'e', 'f']);
    topic.produce('g');
    expect(await topic.readBy(joinOld())).toEqual(['g']);
    topic.produce('h');
    expect(await topic.readBy(group.join())).toEqual(['h']);
  });

  it('are discarded once if the topic is recreated while both releases share the group', async () => {
    const members = [
      await group.join({ name: 'a' }),
      await group.joinProcess({ name: 'b', script: await memberScriptOf(LAST_OF_VERSION_1) }),
    ] as const;
    const [current, old] = members;
    await topic.receivedBy(current);
    await current.connector.commitOffsets();
    topic.recreateWith('a', 'b');
    expect(await topic.readBy(current)).toEqual(['old', 'a', 'b']);
    topic.produce('c');
    expect(await topic.readBy(old)).toEqual(['c']);
    topic.produce('d');
    expect(await topic.readBy(group.join())).toEqual(['d']);
  });

  it('stay valid below a topic_id that 1.5.1 has left from an earlier topic', async () => {
    const old = await joinOld();
    await topic.receivedBy(old);
    topic.recreateWith('a');
    await topic.readBy(old);
    const mark = topic.stored;
    expect(mark).toMatch(/^\{"topic_id":"[^"]+"\}$/);

    topic.recreateWith('skipped by 1.5.1', 'b');
    expect(await topic.readBy(joinOld())).toEqual(['b']);
    topic.produce('c');
    expect([await topic.readBy(group.join()), topic.stored]).toEqual([['c'], mark]);
  });
});
