import { GroupAdmin } from '../../../lib/admin';
import { KINDS_OF_TIER } from '../support/kindsOfTier';
import { joinByName, startNamedCluster, untilCommittedAnew } from '../support/namedCluster';

describe('names with several addresses', () => {
  it('serve members and GroupAdmin if only the last one works', async () => {
    await using cluster = await startNamedCluster('3.9.1');
    cluster.become('hangs up', 'is silent');
    const members = await joinByName(cluster, KINDS_OF_TIER);
    await untilCommittedAnew(cluster, members);

    const { groups, errors } = await new GroupAdmin(cluster.settings, { logger: null }).listGroups();
    expect(errors).toEqual([]);
    expect(groups).toHaveLength(members.length);
    expect(members.flatMap((member) => member.errors)).toEqual([]);
  });

  it.each(['3.9.1', '0.8.2.2'])(
    'let members of Kafka %s move on from an address that fails',
    async (kafka) => {
      await using cluster = await startNamedCluster(kafka);
      const members = await joinByName(cluster, kafka === '3.9.1' ? KINDS_OF_TIER : ['zookeeper']);
      await untilCommittedAnew(cluster, members);

      cluster.become('hangs up', 'hangs up');
      await untilCommittedAnew(cluster, members);
      expect(members.flatMap((member) => member.errors)).toEqual([]);
    },
  );
});
