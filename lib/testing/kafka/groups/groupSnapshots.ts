import { assignmentBytes, subscriptionBytes } from './consumer/classicBytes';
import type { ConsumerGroup } from './consumer/ConsumerGroup';
import type { Group } from './classic/Group';
import { NO_BYTES } from './classic/GroupMember';

/** A member of a group that a broker coordinates. */
export interface DescribedMember {
  /**
   * The member id. In a classic group, the coordinator builds it from the client.id (or the group.instance.id of a
   * static member) and a unique suffix.
   */
  readonly memberId: string;
  /** The group.instance.id of a static member (KIP-345), or null for a dynamic member. */
  readonly groupInstanceId: string | null;
  /** The member's client.id. */
  readonly clientId: string;
  /** The host from which the member connected, such as "/127.0.0.1". */
  readonly clientHost: string;
  /** The member's subscription, encoded as in the classic protocol. It is empty while a classic group is not stable. */
  readonly metadata: Buffer;
  /**
   * The member's latest assignment, encoded as in the classic protocol. Before Kafka 4, it is empty while the group is
   * not stable.
   */
  readonly assignment: Buffer;
}

/** A group that a broker coordinates. */
export interface DescribedGroup {
  /** The group's protocol. A "consumer" group uses KIP-848, but may also have members that use the classic protocol. */
  readonly type: 'classic' | 'consumer';
  /**
   * The group state. Outside of a rebalance, it is "Empty", "Stable" or "Dead". During a rebalance, a classic group is
   * "PreparingRebalance" or "CompletingRebalance" (called "AwaitingSync" up to Kafka 0.10.2), and a group of type
   * "consumer" is "Assigning" or "Reconciling".
   */
  readonly state: string;
  /** The protocol type of the members, such as "consumer". It is "" for a group that only stores offsets. */
  readonly protocolType: string;
  /** The assignment strategy that the group uses. It is "" while a classic group is not stable. */
  readonly protocol: string;
  /** The generation id, which is 0 before the first rebalance. For a group of type "consumer", the group epoch. */
  readonly generation: number;
  /** The members of the group, including those that are still joining. */
  readonly members: readonly DescribedMember[];
}

export const UNKNOWN_GROUP: DescribedGroup = {
  type: 'classic',
  state: 'Dead',
  protocolType: '',
  protocol: '',
  generation: 0,
  members: [],
};

export function describe(group: Group | ConsumerGroup): DescribedGroup {
  if (group.type === 'consumer') return describeConsumerGroup(group);
  const isStable = group.state === 'Stable';
  const protocol = isStable ? (group.protocolName ?? '') : '';
  return {
    type: group.type,
    state: group.state === 'CompletingRebalance' ? group.traits.nameOfCompleting : group.state,
    protocolType: group.protocolType ?? '',
    protocol,
    generation: group.generationId,
    members: group.roster.all.map((member) => ({
      memberId: member.id,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      metadata: isStable ? member.metadata(protocol) : NO_BYTES,
      assignment: isStable || group.traits.describesOldAssignments ? member.assignment : NO_BYTES,
    })),
  };
}

function describeConsumerGroup(group: ConsumerGroup): DescribedGroup {
  return {
    type: group.type,
    state: group.state,
    protocolType: group.protocolType,
    protocol: group.assignor,
    generation: group.epoch,
    members: group.members.map((member) => ({
      memberId: member.id,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      metadata: subscriptionBytes([...member.topics]),
      assignment: assignmentBytes(group, member, member.assigned),
    })),
  };
}
