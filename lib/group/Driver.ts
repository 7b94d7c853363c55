import type { RebalanceTrigger } from '../common/events';
import type { TopicPartition } from '../common/types';
import type { Streams } from '../consumption/Streams';
import type { GenerationIdentity } from '../kafka/protocol/groupRequests';
import type { GroupMembership, GroupMembershipOptions } from './GroupMembership';
import type { Handover } from './Handover';
import type { RebalanceRuns } from './RebalanceRuns';

/** What a `Member` gives its driver. It reaches the partitions only through the handover. */
export interface DriverParts extends Omit<GroupMembershipOptions, 'consumption'> {
  readonly runs: RebalanceRuns;
  readonly handover: Handover;
  readonly streams: Streams;
  readonly trigger: (trigger: RebalanceTrigger) => void;
  /** The member uses this driver from now on. The last one must have left its group. */
  readonly replaceDriver: (next: Driver) => void;
}

/** How an attempt has ended. `unfinished`: a later one reports the end of the rebalance. */
export type AttemptResult = 'changed' | 'unchanged' | 'unfinished';

/** Speaks to one kind of group. It finds out which partitions belong to its member, and holds the lease on them. */
export interface Driver extends Pick<
  GroupMembership,
  'sessionState' | 'lastHeartbeatMs' | 'absentTopics' | 'absentPartitions'
> {
  /** Whether partitions that stay go on during a rebalance. */
  readonly isCooperative: boolean;
  /** Null or missing unless the member is in a coordinator's group. */
  readonly generation?: GenerationIdentity | null;
  /** How long `connect` is tried. */
  readonly connectLimitMs: number;
  /** How long a shutdown waits for the servers, beyond the drain and the last commit. */
  readonly leaveLimitMs: number;

  /** Precedes the first rebalance. */
  connect(): Promise<void>;
  /** One attempt. Rejects if it has failed. */
  rebalance(trigger: RebalanceTrigger): Promise<AttemptResult>;
  /** May shorten the pause after a failed attempt. */
  pauseFor?(ms: number): Promise<number>;
  /** Something other than the group has requested a run, which has to wait for the current one. */
  triggered?(): void;
  /** The partitions that other members have failed to claim. A coordinator removes such members itself. */
  findUnowned?(): Promise<TopicPartition[]>;
  topicRecreated(topic: string): void;
  /** The cluster was replaced. Nothing that the driver knew holds in the new one. */
  startOver(): void;

  /** Tells the group that all partitions are free, if it has to be told. */
  releaseAll?(): Promise<void>;
  /** Leaves the group after the last commit, and closes the driver's own connections. Never rejects. */
  leave(): Promise<void>;
  /** The shutdown has taken too long. Makes the remaining requests fail at once. */
  giveUp(): void;
}
