import type { RebalanceTrigger } from '../../common/events';
import type { OwnedPartition, TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import type { CommitAfterLoss } from '../../consumption/AutomaticCommits';
import type { Consumption, Loss } from '../../consumption/Consumption';
import type { GroupMembershipOptions } from '../GroupMembership';
import { Handover, type FinishedAttempt, type RevokeOptions } from '../Handover';
import { Member, type CreateDriver } from '../Member';
import type { RebalanceRuns } from '../RebalanceRuns';

/**
 * Says whether a member may consume during a migration. A migrating connector has two members, one in the ZooKeeper
 * group and one in the coordinator group. Each has its own `Turn`, and at most one of them consumes at a time.
 *
 * - `waiting`: the member is in its group, but claims nothing, and does not touch the connector's partitions.
 * - `reading`: the member consumes as usual.
 * - `ending`: the member's next rebalance attempt revokes all partitions, and then the state becomes `waiting`.
 */
export class Turn {
  state: 'waiting' | 'reading' | 'ending';
  readonly #onEnded: () => void;

  constructor(state: Turn['state'], onEnded: () => void) {
    this.state = state;
    this.#onEnded = onEnded;
  }

  /**
   * Called when all partitions are revoked. Switches to `waiting`, unless the member has been told to consume again
   * meanwhile.
   */
  ended(): void {
    if (this.state !== 'ending') return;
    this.state = 'waiting';
    this.#onEnded();
  }
}

/**
 * A group member that consumes only while its `Turn` is in the state `reading`. During a migration, a connector has two
 * such members, and they take turns. One is in the ZooKeeper group, and the other is in the coordinator group.
 */
export class MemberInTurn extends Member {
  readonly #consumption: Consumption;
  readonly #turn: Turn;

  constructor(context: Context, options: GroupMembershipOptions, createDriver: CreateDriver, turn: Turn) {
    super(context, options, createDriver, (runs) => new HandoverInTurn(runs, options, turn));
    this.#consumption = options.consumption;
    this.#turn = turn;
  }

  protected override async rebalance(trigger: RebalanceTrigger): Promise<void> {
    if (this.#turn.state === 'ending') await this.#endTurn();
    return super.rebalance(trigger);
  }

  async #endTurn(): Promise<void> {
    await this.handover.revoke(this.#consumption.partitions, {
      reason: 'rebalance',
      release: this.releaseAll,
    });
    this.#turn.ended();
  }
}

/**
 * A `Handover` that lets its driver claim partitions only while the member's `Turn` is `reading`. While the `Turn` is
 * `waiting`, it reports no partitions, and neither revokes nor drops any. During a migration, a connector has two
 * members, one in the ZooKeeper group and one in the coordinator group. They take turns to consume, and the waiting
 * member must not touch the other member's partitions.
 */
class HandoverInTurn extends Handover {
  readonly #turn: Turn;

  constructor(runs: RebalanceRuns, options: GroupMembershipOptions, turn: Turn) {
    super(runs, options);
    this.#turn = turn;
  }

  override get mayClaim(): boolean {
    return this.#turn.state === 'reading';
  }

  override get owned(): OwnedPartition[] {
    return this.#isWaiting ? [] : super.owned;
  }

  override get unreleased(): TopicPartition[] {
    return this.#isWaiting ? [] : super.unreleased;
  }

  override prepareForLoss(): CommitAfterLoss | null {
    return this.#isWaiting ? null : super.prepareForLoss();
  }

  override abandon(loss?: Loss): void {
    if (!this.#isWaiting) super.abandon(loss);
  }

  override forget(): void {
    if (!this.#isWaiting) super.forget();
  }

  override beginShutdown(): void {
    if (!this.#isWaiting) super.beginShutdown();
  }

  override async revoke(partitions: ReadonlySet<TopicPartition>, options: RevokeOptions): Promise<void> {
    if (!this.#isWaiting) await super.revoke(partitions, options);
  }

  override finished(attempt: FinishedAttempt): void {
    if (this.mayClaim) super.finished(attempt);
  }

  get #isWaiting(): boolean {
    return this.#turn.state === 'waiting';
  }
}
