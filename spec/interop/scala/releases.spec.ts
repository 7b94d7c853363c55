import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { Member } from '../../support/group/Member';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { JvmMember } from '../../support/jvm/JvmMember';
import { brokerPropertiesOf, cellsByKafka } from '../support/cells';

describe.each(cellsByKafka())('groups of JVM and Node members on Kafka %s', (kafka, cells) => {
  let cluster: RealCluster;

  beforeAll(async () => {
    cluster = await startCluster({
      on: 'real',
      kafka,
      brokers: 2,
      brokerProperties: brokerPropertiesOf(kafka),
    });
  });

  afterAll(() => cluster.stop());

  it.each(cells)(
    'share the partitions and lose nothing while both kinds join, leave and are killed: connector $connector, $scene',
    async ({ connector, scene, strategy, isJvmSilent, play }) => {
      const name = `${scene}-${connector}`;
      await using group = await TestGroup.on(cluster, { name, strategy, topics: {}, load: true });
      await play(group, connector);
      expect(await group.end()).toEqual(FLAWLESS);

      // Every partition has changed its owner.
      for (const at of (await group.ends()).keys()) expect(group.claims.countOf(at)).toBeGreaterThan(1);
      const isSilent = (member: Member): boolean => isJvmSilent && member instanceof JvmMember;
      for (const member of group.members) {
        expect(member.messages.length > 0).toBe(!isSilent(member));
      }
    },
  );
});
