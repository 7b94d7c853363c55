import type { BatchOptions } from '../../../lib';
import { startCluster } from '../../support/cluster/startCluster';
import { joinAs } from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { range } from '../../support/members/readOn';

describe('max.poll.records', () => {
  it('is the size of batches, unless the loop has a maxMessages or a larger minMessages', async () => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { topics: { t: 1 } });
    const properties = { 'max.poll.records': 5 };
    const member = await joinAs(group, 'coordinator', 'g', { consume: false, properties });
    const sizesWith = async (options: BatchOptions): Promise<number[]> => {
      cluster.produce('t', range(0, 12).map(String));
      const sizes: number[] = [];
      await member
        .stream()
        .forEachBatch(({ messages }) => sizes.push(messages.length), { ...options, until: 'end' });
      return sizes;
    };
    expect(await sizesWith({})).toEqual([5, 5, 2]);
    expect(await sizesWith({ maxMessages: 8 })).toEqual([8, 4]);
    expect(await sizesWith({ minMessages: 6 })).toEqual([6, 6]);
  });
});
