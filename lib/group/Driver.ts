import type { RebalanceTrigger } from '../common/events';
import type { TopicPartition } from '../common/types';
import type { Streams } from '../consumption/Streams';
import type { GenerationIdentity } from '../kafka/protocol/groupRequests';
import type { BlockingOwner } from './attemptFailures';
import type { GroupMembership, GroupMembershipOptions } from './GroupMembership';
import type { Handover } from './Handover';
import type { RebalanceRuns } from './RebalanceRuns';

/**
 * The dependencies that a `Member` passes to its `Driver`, the object that implements the group protocol. A driver must
 * start and stop partitions only through `handover`.
 */
export interface DriverParts extends Omit<GroupMembershipOptions, 'consumption'> {
  readonly runs: RebalanceRuns;
  readonly handover: Handover;
  readonly streams: Streams;
  readonly trigger: (trigger: RebalanceTrigger) => void;
  /** Switches the member to another driver. The previous driver must already have left its group. */
  readonly replaceDriver: (next: Driver) => void;
}

/**
 * The result of a rebalance attempt. `unfinished` means that the attempt has ended without an error, but a later
 * attempt must complete the rebalance. The event `rebalance:finished` is not emitted until then.
 */
export type AttemptResult = 'changed' | 'unchanged' | 'unfinished';

/**
 * Implements the protocol of one kind of group. A driver finds out which partitions are assigned to its member, and
 * maintains the lease: the time until which no other member can have taken them over.
 */
export interface Driver extends Pick<
  GroupMembership,
  'sessionState' | 'lastHeartbeatMs' | 'absentTopics' | 'absentPartitions'
> {
  /**
   * True if partitions that stay with this member keep being consumed during a rebalance, and the rebalance listener is
   * skipped if no partition moves. `StandaloneDriver` keeps its partitions running too, but sets this to false.
   */
  readonly isCooperative: boolean;
  /** The member's current generation. Null or undefined unless the member is in a coordinator group. */
  readonly generation?: GenerationIdentity | null;
  /** How long a failing `connect` is retried. */
  readonly connectLimitMs: number;
  /**
   * How long a shutdown may wait for the servers, in addition to the time for finishing messages and the last commit.
   */
  readonly leaveLimitMs: number;

  /** Connects to the servers. Called before the first rebalance. */
  connect(): Promise<void>;
  /** Makes one rebalance attempt, and rejects if the attempt fails. */
  rebalance(trigger: RebalanceTrigger): Promise<AttemptResult>;
  /** Called with the planned backoff after a failed attempt. Returns the backoff to use, which may be shorter. */
  pauseFor?(ms: number): Promise<number>;
  /**
   * Called when a rebalance is requested, for example by the application. The driver may cut short an earlier attempt
   * that is still waiting for partitions, so that the requested rebalance can start.
   */
  triggered?(trigger: RebalanceTrigger): void;
  /**
   * Returns the partitions that are assigned to other members, but that those members have not taken over. Drivers for
   * coordinator groups omit this method, because the coordinator itself removes members that are stuck.
   */
  findUnowned?(): Promise<TopicPartition[]>;
  /**
   * Called after a failed attempt, before `pauseFor`. Returns the kind of owner that has blocked it, or null if
   * none is known. Never rejects. Only ZooKeeper groups need this, because a coordinator makes the attempt itself wait.
   */
  blockingOwner?(): Promise<BlockingOwner | null>;
  /** See `GroupMembership.hasForeignMembers`. Only ZooKeeper groups can have such members. */
  hasForeignMembers?(): Promise<boolean>;
  topicRecreated(topic: string): void;
  /** Called when the cluster was replaced. The driver must discard everything that it knew about the old cluster. */
  startOver(): void;

  /** Tells the group that this member has released all partitions. Omitted if the group's protocol has no such step. */
  releaseAll?(): Promise<void>;
  /** Leaves the group after the last commit, and closes the driver's own connections. Never rejects. */
  leave(): Promise<void>;
  /** Called when the shutdown has timed out. Must make all remaining requests fail at once. */
  giveUp(): void;
}
