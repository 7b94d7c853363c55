import { assignmentBytes, subscriptionBytes } from './consumer/classicBytes';
import type { ConsumerGroup } from './consumer/ConsumerGroup';
import type { Group } from './classic/Group';
import { NO_BYTES } from './classic/GroupMember';

/** A member of a group that a broker coordinates. */
export interface DescribedMember {
  /** In a classic group, the coordinator makes it of the client.id and a unique suffix. */
  readonly memberId: string;
  /** group.instance.id of a static member (KIP-345). */
  readonly groupInstanceId: string | null;
  /** client.id */
  readonly clientId: string;
  /** Such as "/127.0.0.1". */
  readonly clientHost: string;
  /** The member's subscription, in the bytes of the classic protocol; empty while a classic group is not stable. */
  readonly metadata: Buffer;
  /** What the member was last assigned, in the same bytes. Before Kafka 4, it is empty while the group is not stable. */
  readonly assignment: Buffer;
}

/** A group that a broker coordinates. */
export interface DescribedGroup {
  /** "consumer" for the protocol of KIP-848. Such a group may also have classic members. */
  readonly type: 'classic' | 'consumer';
  /**
   * "Empty", "Stable" or "Dead". During a rebalance, a classic group is "PreparingRebalance" or "CompletingRebalance" (up to
   * 0.10.2 "AwaitingSync"), and one of the type "consumer" is "Assigning" or "Reconciling".
   */
  readonly state: string;
  /** "" for a group that only stores offsets. */
  readonly protocolType: string;
  /** The assignment strategy that the members have agreed on; "" while a classic group is not stable. */
  readonly protocol: string;
  /** 0 before the first one. For the type "consumer", the epoch of the group. */
  readonly generation: number;
  /** Includes members that are still joining. */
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
