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

/** What a member of a coordinator group keeps when it changes its protocol. */
export interface CoordinatorParts extends Omit<DriverParts, 'streams' | 'subscription'> {
  readonly streams: ActiveStreams;
  readonly subscription: MemberSubscription;
}

/** What the drivers of both group protocols share. */
export abstract class CoordinatorDriver implements Driver {
  abstract readonly isCooperative: boolean;
  /** Each session limits its own leave. */
  readonly leaveLimitMs = 0;
  /** For the work of attempts. */
  protected readonly context: Context;
  protected readonly parts: CoordinatorParts;
  protected abstract readonly session: {
    /** Null while this member is not in the group. */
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

  /** While a member may not claim, the valid offsets may be in another store. */
  protected async recordOldPartitions(wanted: WantedTopics): Promise<void> {
    const { oldPartitions, handover } = this.parts;
    await oldPartitions.record(wanted, this.context.signal);
    if (handover.mayClaim) await oldPartitions.checkCommits(this.store, this.context.signal);
  }

  abstract topicRecreated(topic: string): void;
  abstract startOver(): void;
  abstract leave(): Promise<void>;
  protected abstract attempt(trigger: RebalanceTrigger): Promise<AttemptResult>;
}
