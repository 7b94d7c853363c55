/*
 * Converts a running group between the classic protocol and the consumer protocol (KIP-848). A group is upgraded when
 * its first KIP-848 member joins, and downgraded when its last KIP-848 member leaves.
 */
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

/**
 * Converts the members of a classic group into members of a KIP-848 group. If the group cannot be converted, returns an
 * error instead.
 *
 * As a side effect, all pending JoinGroup and SyncGroup requests are answered with REBALANCE_IN_PROGRESS. This happens
 * before the members are converted, so it happens even if converting a member then fails.
 */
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
  // The upgrade fails if the classic members have not agreed on an assignment protocol yet. Real Kafka reports that as
  // UNKNOWN_SERVER_ERROR.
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

/**
 * Converts a KIP-848 group into a snapshot from which a stable classic group can be created. Members that use the
 * classic protocol get their target assignment. Members that use the KIP-848 protocol are omitted.
 */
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
