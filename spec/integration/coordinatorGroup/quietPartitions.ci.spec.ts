import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G, type EmbeddedGroup } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { GroupOffsets } from '../../support/GroupOffsets';

const MINUTE_MS = 60_000;

/** Writes one message that is this many minutes old to each partition, or none for null. */
function produce({ cluster }: EmbeddedGroup, ages: readonly (number | null)[]): void {
  const nowMs = Date.now();
  cluster.produce(
    't',
    ages.flatMap((age, partition) =>
      age === null ? [] : [{ partition, value: 'm', timestampMs: nowMs - age * MINUTE_MS }],
    ),
  );
}

/** The partitions from which a new member gets messages. */
async function readWithLargest(group: EmbeddedGroup): Promise<number[]> {
  const member = await group.join({ consume: false, properties: { 'auto.offset.reset': 'largest' } });
  const partitions: number[] = [];
  for await (const { partition } of member.stream('t').messages({ until: 'end' })) partitions.push(partition);
  return partitions.sort();
}

describe('with auto.offset.reset=largest, partitions after the last one with an offset', () => {
  it.concurrent.each([
    ['are not new if they have older messages than those committed', '3.9', [2, 3, 4, 1, 0], [3, 4]],
    ['are not new if a later one is not', '3.9', [2, 1, 3], []],
    ['are read in doubt, as without timestamps', '0.9', [2, 60], [1]],
    ['need much older messages if the brokers have no leader epochs', '1.1', [2, 60, 3], [2]],
  ] as const)('%s', async (_, kafka, ages, read) => {
    await using cluster = await startCluster({ kafka });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: ages.length } });
    produce(group, ages);
    await new GroupOffsets(cluster.brokers, group.name).store('t', 0, 1);
    expect(await readWithLargest(group)).toEqual(read);
  });

  it.concurrent('are read if only messages that the group has not committed are newer', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    produce(group, [60, 30]);
    produce(group, [0, null]);
    await new GroupOffsets(cluster.brokers, group.name).store('t', 0, 1);
    expect(await readWithLargest(group)).toEqual([0, 1]);
  });

  it.concurrent('are read if the last member has stopped before it noticed them', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    const first = await group.join({ properties: { 'metadata.max.age.ms': 300_000 } });
    await group.addPartitions(2);
    produce(group, [0, 1]);
    await first.untilReceived(1);
    await first.stop();
    expect(await readWithLargest(group)).toEqual([1]);
  });
});
