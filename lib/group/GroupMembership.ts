import type { Cluster } from '../cluster/Cluster';
import type { OpenSession } from '../cluster/openSessionWith';
import type { MonotonicMs } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import type { MigrationPhase, RebalanceTrigger } from '../common/events';
import type { SessionState } from '../common/lease';
import type { TopicPartition } from '../common/types';
import type { ResolvedConfig } from '../config/configTable';
import type { Consumption } from '../consumption/Consumption';
import type { GenerationIdentity } from '../kafka/protocol/groupRequests';
import type { OldPartitions } from './OldPartitions';
import type { OwnSubscription } from './OwnSubscription';
import type { RebalanceCallbacks } from './RebalanceCallbacks';

export interface GroupMembershipOptions {
  readonly consumerId: string;
  readonly subscription: OwnSubscription;
  /** Calls the application's rebalance listener. */
  readonly callbacks: RebalanceCallbacks;
  readonly consumption: Consumption;
  readonly cluster: Cluster;
  readonly oldPartitions: OldPartitions;
  readonly openSession: OpenSession;
  /** Another process has taken the place of this static member, which must stop. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** Where the migration of a group stands, as far as this member knows. */
export interface MigrationProgress {
  /** Null while it is unknown. */
  readonly phase: MigrationPhase | null;
  /** Through which kind of group the member reads in this phase; null if the whole group pauses. */
  readonly readsThrough: 'zookeeper' | 'coordinator' | null;
  /** Why the phase is unknown, or may be outdated. */
  readonly error: ConnectorError | null;
}

/** What the connector needs of a membership, whether ZooKeeper or the brokers manage the group, or there is none. */
export interface GroupMembership {
  /** Null while there is no session. */
  readonly sessionState: SessionState | null;
  /** Null unless the member is in a coordinator's group. */
  readonly generation: GenerationIdentity | null;
  /** When the last confirmed heartbeat was sent. */
  readonly lastHeartbeatMs: MonotonicMs | null;
  /** The topics that this member subscribes to by name, but that did not exist at the last check. */
  readonly absentTopics: readonly string[];
  /** Likewise, the partitions in the option `partitions` that their topics do not have. */
  readonly absentPartitions?: readonly TopicPartition[];
  /** Only with `group.membership=migrating`. */
  readonly migration?: MigrationProgress;
  /** If it is not `auto.commit.interval.ms` at the moment. */
  readonly commitIntervalMs?: number | undefined;
  /** Resolves when the running rebalance has ended, or has failed so that a commit or seek should wait no longer. */
  readonly rebalanceSettled: Promise<void>;
  /** Joins the group. Resolves after the first successful rebalance, or after `rebalance.max.retries` attempts while more follow. */
  join(): Promise<void>;
  /** The partitions that other members have failed to claim. */
  findUnowned(): Promise<TopicPartition[]>;
  /** Requests a rebalance. */
  trigger(trigger: RebalanceTrigger): void;
  /** Requests a rebalance, and waits for it; see `RebalanceRuns.request`. */
  request(trigger: RebalanceTrigger, isEnough?: () => boolean): Promise<ConnectorError | null>;
  /** Stops, commits, releases, and leaves the group, in bounded time. Never rejects. */
  close(): Promise<void>;
}

/** `group.membership`, or for a migrating member the kind of group that it depends on at the moment. */
export function currentKind(
  config: ResolvedConfig,
  membership: Pick<GroupMembership, 'migration'> | null,
): 'zookeeper' | 'coordinator' | 'none' {
  const kind = config['group.membership'];
  return kind === 'migrating' ? (membership?.migration?.readsThrough ?? 'zookeeper') : kind;
}
