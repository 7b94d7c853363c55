import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { containing } from '../../support/zkconsumer';

// Both tests mostly wait, so they run at the same time.
it.concurrent.each(['Fetch', 'ListOffsets'] as const)(
  "retries a broker's CORRUPT_MESSAGE in %s, reports it if it lasts, and then delivers every message",
  async (api) => {
    await using cluster = await startCluster({ kafka: '4' });
    await using group = await TestGroup.on(cluster, { membership: 'coordinator', partitions: 1 });
    cluster.produce(group.topic, ['a', 'b', 'c']);
    cluster.failNextRequest({ api, errorCode: 'CORRUPT_MESSAGE', times: 1_000_000 });
    const failingSinceMs = performance.now();
    const member = await group.join();
    const { connector } = member;

    const problem = await group.until('a failed partition', () =>
      connector.health().problems.find(({ code }) => code === 'PARTITION_FAILED'),
    );
    expect(performance.now() - failingSinceMs).toBeGreaterThanOrEqual(5_000);
    expect(problem).toMatchObject({
      message: containing('CORRUPT_MESSAGE'),
      advice: containing('keeps trying'),
      partitions: [{ topic: group.topic, partition: 0 }],
    });

    cluster.clearFailures();
    await member.untilReceived(3);
    await group.until('health', () => connector.health().ok);
    expect([member.messages.map(({ value }) => value), member.errors]).toEqual([['a', 'b', 'c'], []]);
  },
);
