import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';

describe('a Scala member that loses a partition while its stream is busy', () => {
  let cluster: RealCluster;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka: '3.9.1', brokers: 1 });
  });

  afterAll(() => cluster.stop());

  it.each(['0.8.2.2', '1.1.1'] as const)(
    'still delivers the message that hasNext() has found, and our member repeats only this one: connector %s',
    async (release) => {
      await using group = await TestGroup.on(cluster, { partitions: 1, load: true });
      const topics = { [group.topic]: 1 };
      const scala = await joinScala(group, { topics, release, properties: { 'consumer.id': 'b' } });
      await group.settle();
      const ours = group.prepare({ name: 'a' });
      await scala.whileHolding('message', async () => {
        await ours.start();
        await group.settle();
      });

      const first = ours.messages[0]?.offset;
      await group.until('the held message', () => scala.messages.some(({ offset }) => offset === first));
      expect(await group.end()).toEqual(FLAWLESS);
      expect(scala.messages.at(-1)?.offset).toBe(first);
    },
  );

  it.each(['0.8.2.2', '0.10.2.2', '1.1.1'] as const)(
    'still delivers a chunk that it has just taken, and our member repeats only that chunk: connector %s',
    async (release) => {
      await using group = await TestGroup.on(cluster, { partitions: 1, load: true });
      const topics = { [group.topic]: 1 };
      const scala = await joinScala(group, { topics, release, properties: { 'consumer.id': 'b' } });
      await group.settle();
      const ours = group.prepare({ name: 'a' });
      await scala.whileHolding('chunk', async () => {
        await ours.start();
        await group.settle();
      });

      const first = ours.messages[0]?.offset ?? Infinity;
      await group.until('the held chunk', () => scala.messages.some(({ offset }) => offset > first));
      expect(await group.end()).toEqual(FLAWLESS);
      expect(scala.chunks.at(-1)?.[0]?.offset).toBe(first);
    },
  );

  it('is no excuse for messages that our member has not committed', async () => {
    await using group = await TestGroup.on(cluster, { partitions: 1, load: true });
    // Without periodic commits, the history cannot miss one, which would widen what it excuses.
    const properties = { 'consumer.id': 'b', 'auto.commit.interval.ms': '600000' };
    await joinScala(group, { topics: { [group.topic]: 1 }, properties });
    await group.settle();
    const ours = await group.join({ name: 'a', properties: { 'auto.commit.enable': false } });
    await ours.untilReceived(10);
    await group.leave(ours);
    await group.settle();

    const { repeated } = await group.flaws();
    expect(repeated.map(({ offset }) => offset)).toEqual(ours.messages.slice(1).map(({ offset }) => offset));
  });
});
