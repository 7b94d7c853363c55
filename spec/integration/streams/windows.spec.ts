import type { ConnectorConfig } from '../../../lib';
import type { EmbeddedCluster } from '../../../lib/testing';
import { startCluster } from '../../support/cluster/startCluster';
import { addressOf, membershipOf, SETTINGS, type Kind } from '../../support/group/everyKind';
import { NO_AUTO_COMMIT, TestGroup } from '../../support/group/TestGroup';
import { sessionOf, type LocalMember } from '../../support/members/LocalMember';
import { WindowSink } from '../../unit/stream/support/WindowSink';
import { KINDS_OF_TIER } from '../support/kindsOfTier';

const DISK_FULL = new Error('the disk is full');

let cluster: EmbeddedCluster;

beforeAll(async () => {
  const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
  cluster = await startCluster({ kafka: '3.9', brokerProperties });
});

afterAll(() => cluster.stop());

/** A group whose topic has two partitions, and a member with an open window of their three messages each. */
async function opened(kind: Kind, settings: Partial<ConnectorConfig> = {}) {
  const properties = { ...SETTINGS[kind], ...addressOf(cluster), ...NO_AUTO_COMMIT, ...settings };
  const group = await TestGroup.on(cluster, { membership: membershipOf(kind), partitions: 2, properties });
  const { topic, name } = group;
  const fill = (partition: number): unknown =>
    cluster.produce(
      topic,
      ['a', 'b', 'c'].map((value) => ({ partition, value })),
    );
  group.partitions.forEach(fill);
  const member = await group.join({ consume: false });
  const sink = new WindowSink(member.stream());
  await group.until('six messages', () => sink.seen.flat().length === 6);
  const stored = (): number[] =>
    group.partitions.map((partition) => {
      const inZookeeper = cluster.znodes(group.offset(partition)).get(group.offset(partition));
      return cluster.committedOffsets(name).get(topic)?.get(partition)?.offset ?? Number(inZookeeper ?? 0);
    });
  return {
    ...{ group, member, sink, fill, stored },
    untilRead: () => group.until('the end of the window', () => sink.last.isRead),
    untilStored: (...offsets: number[]) =>
      group.until(`the offsets ${offsets.join()}`, () => stored().join() === offsets.join()),
    async [Symbol.asyncDispose]() {
      sink.last.finish();
      await group[Symbol.asyncDispose]();
    },
  };
}

const seek = ({ connector }: LocalMember, topic: string, nextOffset: number) =>
  connector.seek({ topic, partition: 0, nextOffset });

describe.each(KINDS_OF_TIER)('a window of a member of the kind %s', (kind) => {
  it('is in no commit before its call resolves, and is then committed at once', async () => {
    await using scene = await opened(kind);
    const { member, sink } = scene;
    await member.stream().commitOffsets();
    expect(scene.stored()).toEqual([0, 0]);
    sink.last.window.end();
    sink.last.finish();
    await scene.untilStored(3, 3);
  });

  it('ends at a shutdown, which waits for its call', async () => {
    await using scene = await opened(kind);
    const { member, sink } = scene;
    const stopping = member.stop();
    await scene.untilRead();
    expect(scene.stored()).toEqual([0, 0]);
    sink.last.finish();
    await stopping;
    expect([await sink.outcome, scene.stored(), member.logged.errors]).toEqual(['ended', [3, 3], []]);
  });

  it('is not committed by a shutdown after its call has failed', async () => {
    await using scene = await opened(kind);
    const { member, sink } = scene;
    await member.connector.commitOffsets();
    sink.last.window.end();
    sink.last.finish(DISK_FULL);
    expect(await sink.outcome).toBe(DISK_FULL);
    await member.stop();
    expect(scene.stored()).toEqual([0, 0]);
  });

  it('refuses a seek in its partitions until its call has ended', async () => {
    await using scene = await opened(kind);
    const { group, member, sink } = scene;
    const busy = { code: 'STREAM_BUSY', context: { topic: group.topic, partition: 0 } };
    await expect(seek(member, group.topic, 2)).rejects.toMatchObject(busy);
    sink.last.window.end();
    await scene.untilRead();
    await expect(seek(member, group.topic, 2)).rejects.toMatchObject(busy);
    sink.last.finish();
    await scene.untilStored(3, 3);
    await seek(member, group.topic, 2);
    await group.until('the message again', () => sink.seen[1]?.join() === '0@2');
  });
});

describe.each(['zookeeper', 'cooperative-sticky'] as const)('a rebalance of the kind %s', (kind) => {
  it('waits for the window, so that the next owner repeats nothing', async () => {
    await using scene = await opened(kind);
    const { group, sink } = scene;
    const joining = group.join();
    await scene.untilRead();
    sink.last.finish();
    const second = await joining;
    await group.settle();
    group.partitions.forEach(scene.fill);
    await second.untilReceived(3);
    expect(second.messages.map(({ offset }) => offset)).toEqual([3, 4, 5]);
  });

  it('repeats the whole of a window that outlasts the drain timeout', async () => {
    await using scene = await opened(kind, { 'rebalance.drain.timeout.ms': 100 });
    const { group, member, sink } = scene;
    const second = await group.join();
    await second.untilReceived(3);
    expect([sink.last.signal.aborted, second.messages[0]?.offset]).toEqual([true, 0]);
    sink.last.finish();
    await group.until('the partition that has stayed', () => sink.seen[1]?.length === 3);
    expect(member.logged.warnings).toContainEqual(
      expect.stringMatching(/window.*rebalance.drain.timeout.ms/),
    );
  });
});

it('a lost session aborts the window, which comes again', async () => {
  await using scene = await opened('zookeeper');
  const { group, member, sink } = scene;
  cluster.expireSession(sessionOf(member));
  await scene.untilRead();
  expect(sink.last.signal.aborted).toBe(true);
  sink.last.finish();
  await group.until('the window again', () => sink.seen[1]?.length === 6);
  expect(scene.stored()).toEqual([0, 0]);
});

it('without automatic commits, only a window during which commitOffsets() was called is committed', async () => {
  await using scene = await opened('coordinator', { 'auto.commit.enable': false });
  const { group, member, sink } = scene;
  await member.connector.commitOffsets();
  expect(scene.stored()).toEqual([0, 0]);
  sink.last.window.end();
  sink.last.finish();
  await scene.untilStored(3, 3);
  scene.fill(0);
  await group.until('the next window', () => sink.seen[1]?.length === 3);
  sink.last.finish();
  await member.stop();
  expect(scene.stored()).toEqual([3, 3]);
});

it('an offset that is committed within a window causes no advice about batches', async () => {
  await using scene = await opened('zookeeper');
  const { group, member, sink } = scene;
  await member.connector.commitOffsets([{ topic: group.topic, partition: 0, nextOffset: 1 }]);
  sink.last.window.end();
  sink.last.finish();
  await scene.untilStored(3, 3);
  expect(member.logged.warnings).toEqual([]);
});

it('a window that a truncation has ended is committed without the lost messages', async () => {
  await using own = await startCluster({ kafka: '3.9', brokers: 2 });
  await using group = await TestGroup.on(own, { topics: { t: { partitions: 1, replicas: 2 } } });
  const member = await group.join({ consume: false });
  const sink = new WindowSink(member.stream());
  own.produce('t', ['a', 'b']);
  own.produce('t', ['lost', 'lost']);
  await group.until('four messages', () => sink.seen.flat().length === 4);
  own.electUncleanLeader('t', 0, 3 - (own.describeTopic('t')[0]?.leader ?? 0), 2);
  await group.until('the end of the window', () => sink.last.isRead);
  expect((await group.stored()).get('t/0')).toBe(0);
  sink.last.finish();
  await group.until('the commit', async () => (await group.stored()).get('t/0') !== 0);
  expect((await group.stored()).get('t/0')).toBe(2);
});
