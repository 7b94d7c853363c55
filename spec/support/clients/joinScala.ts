import type { Reading } from '../group/Member';
import type { TestGroup } from '../group/TestGroup';
import { JvmMember, type JvmMemberOptions } from '../jvm/JvmMember';

/** Starts Kafka's original Scala connector as a member of a ZooKeeper group. */
export async function joinScala(
  group: TestGroup,
  options: Reading & Partial<Pick<JvmMemberOptions, 'release' | 'zookeeperConnect' | 'properties'>> = {
    topics: { [group.topic]: 1 },
  },
): Promise<JvmMember> {
  const { zookeeperConnect, name, strategy, claims } = group;
  const properties = {
    'partition.assignment.strategy': strategy === 'range' ? 'range' : 'roundrobin',
    ...options.properties,
  };
  const member = await JvmMember.start({ zookeeperConnect, ...options, group: name, properties });
  group.excuse(claims.readBeforeClaim(member.consumerId));
  group.excuse(claims.deliveredAfterRelease(member));
  return group.add(member, options);
}
