import { assertServed } from '../../../cluster/assertServed';
import type { RebalanceTrigger } from '../../../common/events';
import type { SessionState } from '../../../common/lease';
import type { SessionLease } from '../../../common/SessionLease';
import type { Context } from '../../../config/Context';
import type { GenerationIdentity } from '../../../kafka/protocol/groupRequests';
import type { OffsetStore } from '../../../offsets/OffsetStore';
import type { AttemptResult, Driver, DriverParts } from '../../Driver';
import type { ActiveStreams } from './ActiveStreams';
import type { MemberSubscription, WantedTopics } from './MemberSubscription';

/** The dependencies of a coordinator driver. They are reused if the member falls back to the classic protocol. */
export interface CoordinatorParts extends Omit<DriverParts, 'streams' | 'subscription'> {
  readonly streams: ActiveStreams;
  readonly subscription: MemberSubscription;
}

/** The base class of the drivers for the classic protocol and the KIP-848 protocol. */
export abstract class CoordinatorDriver implements Driver {
  abstract readonly isCooperative: boolean;
  /** A shutdown needs no extra time for leaving, because the session applies its own timeout to the leave request. */
  readonly leaveLimitMs = 0;
  /** The context for rebalance attempts. Its signal is aborted when the shutdown begins. */
  protected readonly context: Context;
  protected readonly parts: CoordinatorParts;
  protected abstract readonly session: {
    /** The state of the session. Null while this member is not in the group. */
    readonly state: SessionState | null;
    readonly generation: GenerationIdentity | null;
    readonly lease: SessionLease;
  };
  protected abstract readonly store: OffsetStore;

  constructor(parts: CoordinatorParts) {
    this.context = parts.runs.context;
    this.parts = parts;
  }

  get sessionState(): SessionState | null {
    return this.session.state;
  }

  get generation(): GenerationIdentity | null {
    return this.session.generation;
  }

  get lastHeartbeatMs(): number | null {
    return this.session.lease.renewedAtMs;
  }

  get absentTopics(): readonly string[] {
    return this.parts.subscription.absentTopics;
  }

  get connectLimitMs(): number {
    return this.context.config['socket.timeout.ms'];
  }

  connect(): Promise<void> {
    return assertServed(this.parts.cluster, this.context);
  }

  rebalance(trigger: RebalanceTrigger): Promise<AttemptResult> {
    return this.parts.streams.include(() => this.attempt(trigger));
  }

  giveUp(): void {
    this.store.close();
  }

  /**
   * Records each topic's partition count, so that partitions added later can be recognised. A count is then lowered if
   * the committed offsets show that the group began with fewer partitions.
   *
   * The second step is skipped while a migration keeps this member from consuming, because the up-to-date offsets may
   * then be in ZooKeeper.
   */
  protected async recordPreexistingPartitions(wanted: WantedTopics): Promise<void> {
    const { preexistingPartitions, handover } = this.parts;
    await preexistingPartitions.record(wanted, this.context.signal);
    if (handover.mayClaim) await preexistingPartitions.checkCommits(this.store, this.context.signal);
  }

  abstract topicRecreated(topic: string): void;
  abstract startOver(): void;
  abstract leave(): Promise<void>;
  protected abstract attempt(trigger: RebalanceTrigger): Promise<AttemptResult>;
}
