import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';

describe('a Scala member that loses a partition between hasNext() and next()', () => {
  let cluster: RealCluster;

  beforeAll(async () => {
    cluster = await startCluster({ on: 'real', kafka: '3.9.1', brokers: 1 });
  });

  afterAll(() => cluster.stop());

  it.each(['0.8.2.2', '1.1.1'] as const)(
    'still delivers that message, and our member repeats only this one: connector %s',
    async (release) => {
      await using group = await TestGroup.on(cluster, { partitions: 1, load: true });
      const topics = { [group.topic]: 1 };
      const scala = await joinScala(group, { topics, release, properties: { 'consumer.id': 'b' } });
      await group.settle();
      const ours = group.prepare({ name: 'a' });
      await scala.whileHoldingMessage(async () => {
        await ours.start();
        await group.settle();
      });

      const first = ours.messages[0]?.offset;
      await group.until('the held message', () => scala.messages.some(({ offset }) => offset === first));
      expect(await group.end()).toEqual(FLAWLESS);
      expect(scala.messages.at(-1)?.offset).toBe(first);
    },
  );
});
