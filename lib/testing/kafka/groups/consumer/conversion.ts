/* A group changes its type while it runs: with its first member of the protocol of KIP-848, and after its last one. */
import { consumerSettings } from '../../cluster/consumerSettings';
import type { KafkaState } from '../../cluster/KafkaState';
import { GROUP_ID_NOT_FOUND, UNKNOWN_SERVER_ERROR } from '../../protocol/errorCodes';
import type { Group } from '../classic/Group';
import type { GroupMember } from '../classic/GroupMember';
import type { StoredGroup } from '../classic/storedGroup';
import { electProtocol } from '../classic/Roster';
import { assignmentBytes, assignmentIn, subscriptionIn } from './classicBytes';
import type { ConsumerGroup } from './ConsumerGroup';
import { ConsumerMember } from './ConsumerMember';
import { partitionsNamed } from './Partitions';
import { Refusal } from './Refusal';

type Cluster = Pick<KafkaState, 'topics' | 'property'>;

/** The members of a classic group, for its successor. Ends the requests that wait in it, even if the members are refused. */
export function upgradedMembers(group: Group, cluster: Cluster): ConsumerMember[] | Refusal {
  const { canUpgrade, maxSize } = consumerSettings(cluster);
  if (!canUpgrade) return staysClassic(group, 'group.consumer.migration.policy forbids the upgrade');
  if (group.protocolType !== 'consumer') return staysClassic(group, 'its protocol type is not "consumer"');
  if (group.roster.size > maxSize) return staysClassic(group, 'it exceeds group.consumer.max.size');
  group.interrupt();
  const members: ConsumerMember[] = [];
  for (const classic of group.roster.all) {
    const member = upgraded(classic, group, cluster);
    if (member instanceof Refusal) return member;
    members.push(member);
  }
  return members;
}

function upgraded(classic: GroupMember, group: Group, { topics }: Cluster): ConsumerMember | Refusal {
  const { protocolName, generationId } = group;
  const assignment = assignmentIn(classic.assignment);
  if (assignment === null) return staysClassic(group, `the assignment of ${classic.id} is malformed`);
  if ((assignment.userData?.length ?? 0) > 0)
    return staysClassic(group, `the assignment of ${classic.id} has user data`);
  const [first, ...others] = classic.protocols;
  // Kafka fails like this while the members have not agreed on a protocol.
  if (protocolName === null || first === undefined || !classic.supports(protocolName)) {
    return new Refusal(UNKNOWN_SERVER_ERROR);
  }
  const subscription = subscriptionIn(classic.metadata(protocolName));
  if (subscription === null) return staysClassic(group, `the subscription of ${classic.id} is malformed`);
  const member = new ConsumerMember(classic.id);
  member.instanceId = classic.groupInstanceId;
  member.clientId = classic.clientId;
  member.clientHost = classic.clientHost;
  member.rebalanceTimeoutMs = classic.rebalanceTimeoutMs;
  member.topics = new Set(subscription.topics);
  member.classic = { sessionTimeoutMs: classic.sessionTimeoutMs, protocols: [first, ...others] };
  member.epoch = generationId;
  member.previousEpoch = generationId;
  member.assigned = partitionsNamed(assignment.assignedPartitions, topics);
  member.target = member.assigned;
  return member;
}

function staysClassic({ id }: Group, reason: string): Refusal {
  return new Refusal(GROUP_ID_NOT_FOUND, `Group ${id} stays a classic group, because ${reason}.`);
}

/** The classic members as a stable classic group, in which each has its target. */
export function downgraded(group: ConsumerGroup): StoredGroup {
  const { epoch, protocolType } = group;
  const members = group.members.flatMap((member) => {
    const { id, instanceId, clientId, clientHost, rebalanceTimeoutMs, classic, target } = member;
    if (classic === null) return [];
    const traits = { groupInstanceId: instanceId, clientId, clientHost, rebalanceTimeoutMs, protocolType };
    return [{ id, ...traits, ...classic, assignment: assignmentBytes(group, member, target) }];
  });
  return {
    timestamp: Date.now(),
    generationId: epoch,
    protocolType,
    protocolName: electProtocol(members),
    members,
  };
}
