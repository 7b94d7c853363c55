import type { Generation } from '../../protocol/Generation';

/** How the group coordinators of Kafka's releases differ. */
export interface GroupTraits {
  /** If false, a group disappears with its last member, and a new group of that name starts with generation 1. */
  readonly keepsEmptyGroups: boolean;
  /** Offsets last while the group has members, and expire together after the last one has left (KIP-211). */
  readonly keepsOffsetsInUse: boolean;
  /** Null metadata of a committed offset is returned as null, not as "". */
  readonly keepsNullMetadata: boolean;
  /** A new group waits group.initial.rebalance.delay.ms for more members. */
  readonly delaysFirstGeneration: boolean;
  /** The name that tools see while the group waits for the leader's assignment. */
  readonly nameOfCompleting: 'AwaitingSync' | 'CompletingRebalance';
  /** All requests of members refuse the empty group id, not only JoinGroup. */
  readonly refusesEmptyId: boolean;
  /** The generation in the response of a JoinGroup that is refused. */
  readonly refusedGeneration: number;
  /** After JoinGroup, heartbeats succeed, and members that send no SyncGroup are removed. */
  readonly awaitsSync: boolean;
  /** How long a member without an id may wait for the response to JoinGroup; null for no limit. */
  readonly newMemberTimeoutMs: number | null;
  /** Until the group is stable, every heartbeat reports the rebalance, even that of an unknown member. */
  readonly hidesUnknownMembers: boolean;
  /** The first member must also name a protocol type and a protocol; otherwise an empty list is a server error. */
  readonly checksFirstMember: boolean;
  /** A commit of an unknown member is refused as such, even while the group waits for SyncGroup. */
  readonly checksMemberFirst: boolean;
  /** During a rebalance, the members are described with their previous assignments. */
  readonly describesOldAssignments: boolean;
}

const KAFKA_0_9: GroupTraits = {
  keepsEmptyGroups: false,
  keepsOffsetsInUse: false,
  keepsNullMetadata: true,
  delaysFirstGeneration: false,
  nameOfCompleting: 'AwaitingSync',
  refusesEmptyId: false,
  refusedGeneration: 0,
  awaitsSync: false,
  newMemberTimeoutMs: null,
  hidesUnknownMembers: true,
  checksFirstMember: false,
  checksMemberFirst: false,
  describesOldAssignments: false,
};
const KAFKA_0_10_2: GroupTraits = {
  ...KAFKA_0_9,
  keepsEmptyGroups: true,
  keepsNullMetadata: false,
  hidesUnknownMembers: false,
};
const KAFKA_1_1: GroupTraits = {
  ...KAFKA_0_10_2,
  delaysFirstGeneration: true,
  checksFirstMember: true,
  nameOfCompleting: 'CompletingRebalance',
};
const KAFKA_3_9: GroupTraits = {
  ...KAFKA_1_1,
  keepsOffsetsInUse: true,
  refusesEmptyId: true,
  refusedGeneration: -1,
  awaitsSync: true,
  newMemberTimeoutMs: 300_000,
  checksMemberFirst: true,
};

/** 0.8 has committed offsets, but no members. */
export const GROUP_TRAITS: Readonly<Record<Generation, GroupTraits>> = {
  '0.8': KAFKA_0_9,
  '0.9': KAFKA_0_9,
  '0.10.2': KAFKA_0_10_2,
  '1.1': KAFKA_1_1,
  '3.9': KAFKA_3_9,
  '4': { ...KAFKA_3_9, describesOldAssignments: true },
};
