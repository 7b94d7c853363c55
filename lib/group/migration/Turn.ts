import type { RebalanceTrigger } from '../../common/events';
import type { OwnedPartition, TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import type { Consumption, Loss } from '../../consumption/Consumption';
import type { GroupMembershipOptions } from '../GroupMembership';
import { Handover, type FinishedAttempt, type RevokeOptions } from '../Handover';
import { Member, type CreateDriver } from '../Member';
import type { RebalanceRuns } from '../RebalanceRuns';

/**
 * A migrating connector has two members, which read in turn.
 *
 * - `waiting`: the member is in its group, but claims nothing and leaves the connector's partitions alone.
 * - `reading`: it works as usual.
 * - `ending`: its next attempt revokes all partitions. Then it is `waiting`.
 */
export class Turn {
  state: 'waiting' | 'reading' | 'ending';
  readonly #onEnded: () => void;

  constructor(state: Turn['state'], onEnded: () => void) {
    this.state = state;
    this.#onEnded = onEnded;
  }

  /** All partitions are revoked. The turn may have been given back meanwhile. */
  ended(): void {
    if (this.state !== 'ending') return;
    this.state = 'waiting';
    this.#onEnded();
  }
}

/** A member that reads only in its turn. */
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

/** While its member waits, the connector's partitions are those of the other one. */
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
