import { startCluster } from '../../support/cluster/startCluster';
import { TestGroup } from '../../support/group/TestGroup';
import { withKeywords } from '../../support/keywords';
import { TAPPED } from '../support/tappedCluster';

const AT = { topic: 't', partition: 0 };
const HOUR_MS = 3_600_000;

describe('a seek to a number that looks like a time', () => {
  it.each([
    ['milliseconds', Date.now() - HOUR_MS],
    ['milliseconds, in 2011', Date.UTC(2011, 0)],
    ['seconds', Math.floor(Date.now() / 1000)],
    ['microseconds', Date.now() * 1000],
  ])('rejects and moves nothing if the log is far shorter: %s', async (_, nextOffset) => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', ['a', 'b', 'c']);
    const { connector } = await group.join({ consume: false });
    await connector.seek({ ...AT, nextOffset: 1 });

    await expect(connector.seek({ ...AT, nextOffset })).rejects.toMatchObject({
      code: 'OFFSET_INVALID',
      message: withKeywords('looks like a time … t/0 ends at offset 3 … pass a Date'),
      context: AT,
    });

    expect(connector.ownedPartitions()).toMatchObject([{ nextOffset: 1 }]);
  });

  it('needs no broker for seconds in the rebalance listener, nor then for offsets near that position', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const member = group.prepare();
    const { connector } = member;
    connector.setConsumerRebalanceListener({
      beforeStartingFetchers() {
        connector.pause([AT]);
        return connector.seek({ ...AT, nextOffset: 1_500_000_000 });
      },
    });
    await member.start();
    await cluster.stopBroker(1);

    await connector.seek({ ...AT, nextOffset: 1_500_001_000 });

    expect(connector.ownedPartitions()).toMatchObject([{ nextOffset: 1_500_001_000 }]);
  });

  it('takes it as an offset if the log is about that long, and a later seek still wins', async () => {
    await using cluster = await startCluster(TAPPED);
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    cluster.produce('t', ['a', 'b', 'c']);
    const member = await group.join();
    await member.untilReceived(3);
    const { connector } = member;
    // Without fetches, the broker cannot report that the offsets do not exist.
    connector.pause([AT]);
    const end = Date.now();
    cluster.taps.of(1).rewrite('ListOffsets', (response) => ({
      ...response,
      topics: response.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((found) => ({ ...found, offset: end })),
      })),
    }));

    for (const nextOffset of [end - HOUR_MS, end + 1000]) {
      await connector.seek({ ...AT, nextOffset });
      expect(connector.ownedPartitions()).toMatchObject([{ nextOffset }]);
    }
    await Promise.all([end, 2].map((nextOffset) => connector.seek({ ...AT, nextOffset })));
    expect(connector.ownedPartitions()).toMatchObject([{ nextOffset: 2 }]);
  });
});
