import { ConnectorError } from '../common/errors';
import { excerpt } from '../common/excerpt';
import { groupBy } from '../common/groupBy';
import { messagesOf } from '../common/orError';
import { barePartition, shortList } from '../common/partitionNames';
import { wrongArguments } from '../common/wrongArguments';
import { consumerOfThread } from '../group/consumerId';
import { NONE, UNKNOWN_MEMBER_ID } from '../kafka/protocol/errorCodes';
import { LEAVE_BY_INSTANCE_ID, LEAVE_GROUP, removeMemberRequest } from '../kafka/protocol/groupRequests';
import type { ClusterAccess } from './cluster/ClusterAccess';
import { groupError } from './groups/Coordinators';
import { coordinatedGroupOf } from './groups/migrationState';
import { byPartition, kindOf } from './groups/committedOffsets';
import {
  assertComplete,
  assertExists,
  assertOneCluster,
  membersOf,
  readGroup,
  type GroupRecord,
} from './groups/readGroups';
import type { AssignedMember, MemberList, MemberRemoval } from './types';

export async function listMembers(access: ClusterAccess, group: string): Promise<MemberList> {
  const record = await readGroup(access, group);
  assertExists(access, record);
  if (coordinatedGroupOf(record).members === null)
    access.logger.warn('the group is rebalancing, so the coordinator does not tell who has which partitions');
  return { group, members: assignedMembers(record), errors: messagesOf(record.errors) };
}

export async function removeMember(
  access: ClusterAccess,
  group: string,
  instanceId: string,
  execute: boolean,
): Promise<MemberRemoval> {
  await assertOneCluster(access, group);
  const record = await readGroup(access, group);
  assertExists(access, record);
  assertComplete(record);
  const { pool } = access.cluster;
  const coordinator = record.kafka?.coordinator;
  // Check the broker's version before looking for the member. Kafka 2.3 supports static members, but cannot remove
  // them. It does not report their instance ids either, so the member would wrongly seem not to exist.
  if (
    coordinator !== undefined &&
    ((await pool.versionsOf(coordinator)).of(LEAVE_GROUP) ?? 0) < LEAVE_BY_INSTANCE_ID
  )
    throw new ConnectorError(
      'BROKER_ERROR',
      'brokers before Kafka 2.4 cannot remove a member; wait until its session has expired',
    );
  const members = assignedMembers(record);
  const member = members.find((one) => one.instanceId === instanceId);
  if (coordinator === undefined || member === undefined) {
    const names = members.flatMap((one) => (one.instanceId === null ? [] : excerpt(one.instanceId)));
    throw wrongArguments([
      `group ${excerpt(group)} has no static member ${excerpt(instanceId)}; it has ${shortList(names) || 'none'}`,
    ]);
  }
  if (execute) {
    const { errorCode } = await pool.request(coordinator, removeMemberRequest(group, instanceId));
    // UNKNOWN_MEMBER_ID counts as success, because the member's session may have just expired.
    if (errorCode !== NONE && errorCode !== UNKNOWN_MEMBER_ID)
      throw groupError(errorCode, 'LeaveGroup', coordinator, group);
  }
  return { group, executed: execute, member };
}

function assignedMembers(record: GroupRecord): AssignedMember[] {
  const members = membersOf(record).sort((a, b) => (a.consumerId < b.consumerId ? -1 : 1));
  const ids = new Set(members.map(({ consumerId }) => consumerId));
  const nodes = record.zookeeper?.owners.filter(({ staleness }) => staleness === null) ?? [];
  // Group the owner znodes by consumer id. A znode normally holds a thread id, which is the consumer id plus a thread
  // number. The kafka-node client writes only the consumer id.
  const owned = groupBy(nodes, ({ threadId }) => (ids.has(threadId) ? threadId : consumerOfThread(threadId)));
  // Ignore the coordinator's assignment while the group consumes through ZooKeeper. During a migration, a member joins
  // the coordinator group early and gets an assignment there. Until the switch, it keeps reading the partitions that it
  // owns in ZooKeeper.
  const coordinated = kindOf(record) === 'zookeeper' ? [] : record.kafka?.members;
  const assigned = new Map(
    coordinated?.map(({ memberId, consumerId, partitions }) => [
      ids.has(memberId) ? memberId : consumerId,
      partitions,
    ]),
  );
  return members.map((member) => {
    const partitions = owned.get(member.consumerId) ?? assigned.get(member.consumerId) ?? [];
    return { ...member, partitions: partitions.map(barePartition).sort(byPartition) };
  });
}
