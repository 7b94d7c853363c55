import type { Generation } from '../../protocol/Generation';

/** The behaviors of the group coordinator that differ between Kafka releases. */
export interface GroupTraits {
  /**
   * True if a group still exists after its last member has left. If false, the group is deleted, and a new group of
   * that name starts again at generation 1.
   */
  readonly keepsEmptyGroups: boolean;
  /** True if offsets are retained while the group has members, and expire together once it is empty (KIP-211). */
  readonly keepsOffsetsInUse: boolean;
  /** True if null metadata of a committed offset is returned as null rather than as "". */
  readonly keepsNullMetadata: boolean;
  /** True if a new or empty group waits for group.initial.rebalance.delay.ms so that more members can join. */
  readonly delaysFirstGeneration: boolean;
  /** The name under which the group's state is reported while the group waits for the leader's assignment. */
  readonly nameOfCompleting: 'AwaitingSync' | 'CompletingRebalance';
  /**
   * True if SyncGroup, Heartbeat, LeaveGroup and OffsetDelete reject an empty group id. JoinGroup always rejects it.
   */
  readonly refusesEmptyId: boolean;
  /** The generation id in a JoinGroup error response. */
  readonly refusedGeneration: number;
  /**
   * True if members must send SyncGroup within a timeout after JoinGroup, and are removed from the group otherwise. The
   * flag also decides the response to a heartbeat while the group waits for SyncGroup: no error if true, and
   * REBALANCE_IN_PROGRESS if false.
   */
  readonly awaitsSync: boolean;
  /** How long a new member may wait for its first JoinGroup response before it is removed, or null for no limit. */
  readonly newMemberTimeoutMs: number | null;
  /**
   * Decides which error an unknown member gets for a heartbeat while the group is not stable: REBALANCE_IN_PROGRESS if
   * true, and UNKNOWN_MEMBER_ID if false.
   */
  readonly hidesUnknownMembers: boolean;
  /**
   * True if the coordinator checks that the first member of a group names a protocol type and at least one protocol. If
   * false, an empty protocol list causes UNKNOWN_SERVER_ERROR.
   */
  readonly checksFirstMember: boolean;
  /**
   * Decides which error an unknown member gets if it commits offsets while the group is waiting for SyncGroup. The
   * error is UNKNOWN_MEMBER_ID if true, and REBALANCE_IN_PROGRESS if false.
   */
  readonly checksMemberFirst: boolean;
  /** True if DescribeGroups reports the members' previous assignments during a rebalance, rather than empty ones. */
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

/**
 * The behavior of the group coordinator in each Kafka release. A Kafka 0.8 coordinator only stores offsets and does not
 * manage members, so it simply reuses the entry of 0.9.
 */
export const GROUP_TRAITS: Readonly<Record<Generation, GroupTraits>> = {
  '0.8': KAFKA_0_9,
  '0.9': KAFKA_0_9,
  '0.10.2': KAFKA_0_10_2,
  '1.1': KAFKA_1_1,
  '3.9': KAFKA_3_9,
  '4': { ...KAFKA_3_9, describesOldAssignments: true },
};
