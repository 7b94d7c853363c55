import { startCluster } from '../support/cluster/startCluster';
import { FLAWLESS, TestGroup } from '../support/group/TestGroup';

describe('a member that leaves its group', () => {
  it('hands over its partitions without losing or repeating a message', async () => {
    await using cluster = await startCluster();
    await using group = await TestGroup.on(cluster, { partitions: 4, load: true });
    const first = await group.join();
    const second = await group.join();
    await group.settle();
    expect(second.owned).toHaveLength(2);

    await group.leave(first);
    await group.settle();

    expect(second.owned).toHaveLength(4);
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
