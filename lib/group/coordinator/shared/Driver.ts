import type { Cluster } from '../../../cluster/Cluster';
import type { ConnectorError } from '../../../common/errors';
import type { RebalanceTrigger } from '../../../common/events';
import type { SessionState } from '../../../common/lease';
import type { SessionLease } from '../../../common/SessionLease';
import type { Consumption } from '../../../consumption/Consumption';
import type { GenerationIdentity } from '../../../kafka/protocol/groupRequests';
import type { OffsetStore } from '../../../offsets/OffsetStore';
import type { Handover } from '../../Handover';
import type { RebalanceRuns } from '../../RebalanceRuns';
import type { ActiveStreams } from './ActiveStreams';
import type { MemberSubscription } from './MemberSubscription';

/** What a member of a coordinator group has, whichever protocol it speaks. */
export interface MemberParts {
  readonly runs: RebalanceRuns;
  readonly handover: Handover;
  readonly consumption: Consumption;
  readonly cluster: Cluster;
  readonly streams: ActiveStreams;
  readonly subscription: MemberSubscription;
  /** Another process has taken the place of this static member. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** Speaks one group protocol: it finds out which partitions go and come, and holds the lease on them. */
export interface Driver {
  readonly isCooperative: boolean;
  readonly session: {
    /** Null while this member is not in the group. */
    readonly state: SessionState | null;
    readonly generation: GenerationIdentity | null;
    readonly lease: SessionLease;
  };
  readonly store: OffsetStore;
  /** One attempt. */
  rebalance(trigger: RebalanceTrigger): Promise<void>;
  /** Something other than the coordinator has requested a run, which has to wait for the current one. */
  triggered?(): void;
  topicRecreated?(topic: string): void;
  /** The cluster was replaced. Nothing that this member knew holds in the new one. */
  startOver(): void;
  /** Leaves the group after the last commit, and closes its own connections. Never rejects. */
  leave(): Promise<void>;
}
