import { compareDeliveries, messageOf, partitionOf } from '../../support/checker/deliveries';
import { lostSessions } from '../../support/checker/excuses';
import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS, NO_AUTO_COMMIT, TestGroup } from '../../support/group/TestGroup';
import { sessionOf } from '../../support/members/LocalMember';

describe.each([
  { kafka: '0.8.2.2', brokers: 3 },
  { kafka: '3.9.1', brokers: 2 },
])('a group of JVM and Node members on Kafka $kafka', ({ kafka, brokers }) => {
  let cluster: RealCluster;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka, brokers });
  });

  afterAll(() => cluster.stop());

  it('assigns ranges to two members of each kind, also after partitions are added', async () => {
    await using group = await TestGroup.on(cluster, {
      partitions: 10,
      load: true,
      properties: NO_AUTO_COMMIT,
    });
    const [jvm, node] = [await joinScala(group), await group.joinProcess()];
    await joinScala(group);
    await group.joinProcess();
    await group.settle();
    await group.addPartitions(14);
    await group.settle();
    await group.leave(node);
    await group.leave(jvm);
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });

  it('takes over from a paused JVM member, and returns its partitions when it resumes', async () => {
    await using group = await TestGroup.on(cluster, {
      partitions: 5,
      load: true,
      properties: NO_AUTO_COMMIT,
    });
    const [jvm, node] = [await joinScala(group), await group.joinProcess()];
    await group.settle();
    jvm.pause();
    // No other member commits offsets for its partitions while its owner nodes exist.
    const [held, stored] = [[...jvm.owned.keys()], await group.stored()];
    await group.settle(node);
    const readBefore = new Set(jvm.messages.map(messageOf));
    jvm.resume();
    await group.settle();

    // The JVM member keeps reading its old partitions until it learns that its session has expired.
    expect(await group.end()).toMatchObject({ missing: [], wrong: [] });
    const { repeated } = compareDeliveries([], [jvm, node]);
    // Our member starts at the stored offset, not before it, and repeats nothing itself.
    const again = repeated.filter((one) => held.includes(partitionOf(one)) && readBefore.has(messageOf(one)));
    expect(
      again.filter(
        (one) => one.offset < (stored.get(partitionOf(one)) ?? 0) && one.by.includes(node.consumerId),
      ),
    ).toEqual([]);
    expect(compareDeliveries([], [node]).repeated).toEqual([]);
    expect(node.errors).toEqual([]);
  });

  it('readmits a Node member after its session has expired', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 5, load: true });
    await joinScala(group);
    const node = await group.joinProcess({ properties: { 'auto.commit.interval.ms': 200 } });
    await group.settle();
    const sessionId = sessionOf(node);
    await cluster.expireSession(sessionId);
    await group.until('a new session', () => sessionOf(node) !== sessionId);
    await group.settle();

    group.excuse(lostSessions(node));
    expect(await group.end()).toEqual(FLAWLESS);
    expect(node.eventsOf('partitions:lost')).toHaveLength(1);
    expect(node.eventsOf('session:lost')).toMatchObject([{ sessionId }]);
  });
});
