import { startCluster } from '../../support/cluster/startCluster';
import { joinAs } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { ThreadProbe } from '../../support/threads/ThreadProbe';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { committedTo, storedIn } from '../support/storedOffsets';

describe('forEachInThread', () => {
  it.each(KINDS_OF_TIER)('obeys pause and seek, reads to the end and commits: %s', async (kind) => {
    await using cluster = await startCluster({ kafka: kind === 'consumer' ? '4' : '3.9' });
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    using probe = new ThreadProbe();
    cluster.produce('t', ['ok', 'ok', 'block', 'ok', 'ok']);
    const member = await joinAs(group, kind, 'g', { consume: false });
    const { connector } = member;
    const at = { topic: 't', partition: 0 };
    const loop = probe.read(member.stream(), { until: 'end' });
    await probe.untilCalls(3);

    connector.pause([at]);
    probe.openGate();
    await group.until('a commit of the blocked message', async () => {
      await connector.commitOffsets();
      return member.eventsOf('offsets:committed').at(-1)?.offsets[0]?.nextOffset === 3;
    });
    await connector.seek({ ...at, nextOffset: 1 });
    expect(probe.offsets).toEqual([0, 1, 2]);

    connector.resume([at]);
    await loop;
    await member.stop();
    expect(probe.offsets).toEqual([0, 1, 2, 1, 2, 3, 4]);
    const name = `g-${kind}`;
    expect(committedTo(cluster, name)?.offset ?? Number(storedIn(cluster, name))).toBe(5);
    expect(member.logged.errors).toEqual([]);
  });
});
