import type { Reading } from '../group/Member';
import type { TestGroup } from '../group/TestGroup';
import { JvmMember, type JvmMemberOptions } from '../jvm/JvmMember';

/** The original connector as a member of a ZooKeeper group. */
export async function joinScala(
  group: TestGroup,
  options: Reading & Pick<JvmMemberOptions, 'release'> = { topics: { [group.topic]: 1 } },
): Promise<JvmMember> {
  const { zookeeperConnect, name, strategy, claims } = group;
  const properties = { 'partition.assignment.strategy': strategy === 'range' ? 'range' : 'roundrobin' };
  const member = await JvmMember.start({ ...options, zookeeperConnect, group: name, properties });
  group.excuse(claims.readBeforeClaim(member.consumerId));
  return group.add(member, options);
}
