import type { MigrationPhase } from '../common/events';
import type { TopicPartition } from '../common/types';
import type { ConnectorSettings } from '../config/ConnectorConfig';
import type { ConnectorOptions } from '../ConnectorOptions';

/** The settings of a connector, with `zookeeper.connect`, `bootstrap.servers` or both. `group.id` is not needed. */
export type AdminSettings = Partial<ConnectorSettings>;

/** Options of a `GroupAdmin`. Aborting `signal` makes running calls reject with its reason, and ends watches. */
export interface AdminOptions extends ConnectorOptions {
  /** The time limit of one call. A server that is silent for a third of it counts as down. Default: 15,000. */
  readonly timeoutMs?: number;
  readonly onProgress?: (progress: Progress) => void;
}

/** How far a call has come in its current step. */
export interface Progress {
  readonly step: string;
  readonly done: number;
  readonly total: number;
}

/** Where offsets are stored. */
export type OffsetsStorage = 'zookeeper' | 'kafka';

/** How a group is doing, by how its commits and the ends of its logs move. docs/reference/monitor-page.md explains each verdict. */
export type Verdict =
  'stalled' | 'falling-behind' | 'behind' | 'catching-up' | 'unknown' | 'keeping-up' | 'stopped';

/** Which groups to list. */
export interface GroupFilter {
  /** Only the group of this name. */
  readonly group?: string | undefined;
  /** Only the groups that read this topic, with their lag in it. */
  readonly topic?: string | undefined;
}

/** A group with its total lag. */
export interface GroupSummary {
  readonly group: string;
  /** `both`: it has members in ZooKeeper and at the coordinator, which read the same messages. */
  readonly kind: 'zookeeper' | 'coordinator' | 'both';
  /** The `group.protocol` of the group at the coordinator; null for a ZooKeeper group, and if it has never had members. */
  readonly protocol: 'classic' | 'consumer' | null;
  /** Null unless it has had members with `group.membership=migrating`. */
  readonly migrationPhase: MigrationPhase | null;
  readonly state: 'Stable' | 'Rebalancing' | 'Empty' | 'Unknown';
  /** The number of live members. */
  readonly members: number;
  /** Unread messages in all partitions whose lag is known; null if none is. */
  readonly lag: number | null;
  /** The age of the oldest of the partitions' first unread messages; null without timestamps. */
  readonly lagSeconds: number | null;
  /** In a watch: by how many messages per second the lag has grown. Otherwise null. */
  readonly trend: number | null;
  /** Null outside a watch. */
  readonly verdict: Verdict | null;
  /** How many partitions `lag` includes, and whether these are all. */
  readonly countedPartitions: number;
  readonly isLagComplete: boolean;
  /** False if the age is unknown in some partitions, so that the true one may be larger. */
  readonly isLagSecondsComplete: boolean;
  /** In how many partitions the log does not contain the offset, usually because retention has deleted unread messages. */
  readonly outOfRange: number;
  /** Whether ZooKeeper and Kafka hold different offsets, and neither `offsets.storage` nor a migration says which ones count. */
  readonly storesDiffer: boolean;
}

/** All groups, the worst first. */
export interface GroupList {
  readonly groups: readonly GroupSummary[];
  /** Why something is missing. */
  readonly errors: readonly string[];
}

/** A live member of a group. */
export interface MemberDescription {
  readonly consumerId: string;
  /** This and the host are null in ZooKeeper groups. */
  readonly clientId: string | null;
  readonly host: string | null;
  /** The `group.instance.id` of a static member. */
  readonly instanceId: string | null;
  /** The `group.protocol` that it speaks; null in ZooKeeper groups, and if the coordinator does not tell. */
  readonly protocol: 'classic' | 'consumer' | null;
  /** Whether it is a static member with `group.protocol=consumer` that has shut down. Its partitions wait for it. */
  readonly isAway: boolean;
}

/** What is unusual about a partition. docs/reference/zkconsumer.md explains each mark. */
export type PartitionMark =
  'unowned' | 'stale-owner' | 'stale-offset' | 'out-of-range' | 'stores-differ' | 'standing-still';

/** The position of a group in one partition. What is unknown is null. */
export interface PartitionDescription extends TopicPartition {
  readonly group: string;
  readonly currentOffset: number | null;
  readonly logEndOffset: number | null;
  readonly lag: number | null;
  /** The age of the first unread message that was not aborted. It is 0 only if there is none. */
  readonly lagSeconds: number | null;
  /** A consumer thread in ZooKeeper groups, a member id in coordinator groups. */
  readonly owner: string | null;
  /** Where `currentOffset` is stored. If the stores differ, the partition is listed once for each. */
  readonly store: OffsetsStorage | 'both' | null;
  /** In a watch: by how many messages per second the lag has grown. */
  readonly trend: number | null;
  /** In a watch: for how long messages have been waiting without a new commit. */
  readonly stillSeconds: number | null;
  readonly marks: readonly PartitionMark[];
  /** Why a figure is missing. */
  readonly error: string | null;
}

/** A group with its members and partitions. */
export interface GroupDescription extends GroupSummary {
  readonly consumers: readonly MemberDescription[];
  readonly partitions: readonly PartitionDescription[];
  /** Why something is missing. */
  readonly errors: readonly string[];
}

/** Something that is wrong with the members or owners of a group. */
export interface Finding {
  readonly code:
    | 'no-members'
    | 'no-topic'
    | 'two-kinds'
    | 'rebalancing'
    | 'unowned'
    | 'several-owners'
    | 'wrong-owner'
    | 'stale-node'
    | 'migrating'
    | 'unlocked'
    | 'left-behind';
  readonly message: string;
  /** The shell command that removes a stale node. */
  readonly command: string | null;
}

/** Whether each partition of a group has the right owner. */
export interface Verification {
  readonly group: string;
  readonly migrationPhase: MigrationPhase | null;
  /** True if there are neither findings nor errors. */
  readonly ok: boolean;
  readonly assignor: string | null;
  /** How many partitions the members subscribe to. */
  readonly partitions: number;
  readonly findings: readonly Finding[];
  /** Why something could not be checked. */
  readonly errors: readonly string[];
}

/** A new position. A date means the first message at or after that time. */
export type ResetTarget =
  'earliest' | 'latest' | Date | { readonly offset: number } | { readonly shiftBy: number };

/** Which offsets to reset, and to what. */
export interface ResetOptions {
  /** Topics and single partitions, or `all` for the topics in which the group has offsets. */
  readonly topics: 'all' | readonly (string | TopicPartition)[];
  readonly to: ResetTarget;
  /** Without it, the call only returns the plan. */
  readonly execute?: boolean;
}

/** The change of one offset. */
export interface OffsetChange extends TopicPartition {
  readonly group: string;
  /** If the stores differ, the one that members would start at. */
  readonly currentOffset: number | null;
  /** Always within the log. */
  readonly newOffset: number;
  /** Differs from `newOffset` if it is outside the log. */
  readonly requestedOffset: number;
  readonly newLag: number;
}

/** A plan to change offsets. */
export interface OffsetReset {
  readonly group: string;
  /** Whether the offsets were written and read back. */
  readonly executed: boolean;
  readonly stores: readonly OffsetsStorage[];
  readonly partitions: readonly OffsetChange[];
}

/** An offset to delete. A partition is listed once for each store. */
export interface DeletedOffset extends TopicPartition {
  readonly group: string;
  /** Null if what is stored cannot be read as an offset. */
  readonly currentOffset: number | null;
  readonly store: OffsetsStorage;
}

/** A plan to delete offsets. */
export interface OffsetDeletion {
  readonly group: string;
  /** Whether the offsets were deleted. */
  readonly executed: boolean;
  readonly stores: readonly OffsetsStorage[];
  readonly partitions: readonly DeletedOffset[];
}

/** A member with its partitions. */
export interface AssignedMember extends MemberDescription {
  /** Empty while a classic coordinator group rebalances. */
  readonly partitions: readonly TopicPartition[];
}

/** The members of a group, ordered by their ids. */
export interface MemberList {
  readonly group: string;
  readonly members: readonly AssignedMember[];
  /** Why something is missing. */
  readonly errors: readonly string[];
}

/** A plan to remove a static member. */
export interface MemberRemoval {
  readonly group: string;
  /** Whether it was removed. */
  readonly executed: boolean;
  readonly member: AssignedMember;
}

/** Where a group was deleted. */
export interface DeletedGroup {
  readonly group: string;
  readonly stores: readonly OffsetsStorage[];
}

/** Whether a call about a migration waits. */
export interface WaitOptions {
  /** For how long at most, also through outages. Without it, the call does not wait for the members. */
  readonly waitMs?: number | undefined;
}

/** A member of a migrating group. During a rebalance at the coordinator, only those in ZooKeeper are known. */
export interface MigrationMember {
  /** The coordinator's member id, if it is only there and is not migrating. */
  readonly consumerId: string;
  readonly isInZookeeper: boolean;
  readonly isAtCoordinator: boolean;
  /** Whether it has `group.membership=migrating`. Beside a KIP-848 member the coordinator hides that, and all classic ones count. */
  readonly isMigrating: boolean;
  /** Where its settings store offsets. Only a migrating member in ZooKeeper tells. */
  readonly store: OffsetsStorage | 'both' | null;
  /** Why it is not ready; null if it is. */
  readonly problem: string | null;
}

/** What each store holds for a partition. */
export interface MigrationOffset extends TopicPartition {
  readonly zookeeper: number | null;
  readonly kafka: number | null;
}

/** How far a group has moved between ZooKeeper and the coordinator. */
export interface MigrationStatus {
  readonly group: string;
  /** Whether it rests at its goal, with all members ready and neither obstacles nor errors. */
  readonly ok: boolean;
  readonly phase: MigrationPhase;
  readonly goal: 'zookeeper' | 'coordinator';
  /** The store whose offsets count; with `both`, the larger one. Null if no migrating member has told yet. */
  readonly validStore: OffsetsStorage | 'both' | null;
  /** Why the last goal was given up, until there is a new one. */
  readonly calledOff: string | null;
  /** What the next step is waiting for. */
  readonly waitingFor: string | null;
  readonly members: readonly MigrationMember[];
  /** Why `switchToCoordinator` would refuse, or after the switch, `switchToZookeeper`. */
  readonly obstacles: readonly string[];
  readonly offsets: readonly MigrationOffset[];
  /** Why something is missing. */
  readonly errors: readonly string[];
}
