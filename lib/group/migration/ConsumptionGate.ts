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
 * Decides whether a member may consume during a migration. A migrating connector has two members, one in the ZooKeeper
 * group and one in the coordinator group. Each has its own gate, and at most one of them consumes at a time.
 *
 * - `waiting`: the member is in its group, but claims nothing, and does not touch the connector's partitions.
 * - `reading`: the member consumes as usual.
 * - `ending`: the member's next rebalance attempt revokes all partitions, and then the state becomes `waiting`.
 */
export class ConsumptionGate {
  state: 'waiting' | 'reading' | 'ending';
  readonly #onEnded: () => void;

  constructor(state: ConsumptionGate['state'], onEnded: () => void) {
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

/** A group member that consumes only while its `ConsumptionGate` is in the state `reading`. */
export class GatedMember extends Member {
  readonly #consumption: Consumption;
  readonly #gate: ConsumptionGate;

  constructor(
    context: Context,
    options: GroupMembershipOptions,
    createDriver: CreateDriver,
    gate: ConsumptionGate,
  ) {
    super(context, options, createDriver, (runs) => new GatedHandover(runs, options, gate));
    this.#consumption = options.consumption;
    this.#gate = gate;
  }

  protected override async rebalance(trigger: RebalanceTrigger): Promise<void> {
    if (this.#gate.state === 'ending') await this.#stopConsuming();
    return super.rebalance(trigger);
  }

  async #stopConsuming(): Promise<void> {
    await this.handover.revoke(this.#consumption.partitions, {
      reason: 'rebalance',
      release: this.releaseAll,
    });
    this.#gate.ended();
  }
}

/**
 * A `Handover` that lets its driver claim partitions only while the member's gate is `reading`. While the gate is
 * `waiting`, it reports no partitions, and neither revokes nor drops any, because they belong to the connector's other
 * member.
 */
class GatedHandover extends Handover {
  readonly #gate: ConsumptionGate;

  constructor(runs: RebalanceRuns, options: GroupMembershipOptions, gate: ConsumptionGate) {
    super(runs, options);
    this.#gate = gate;
  }

  override get mayClaim(): boolean {
    return this.#gate.state === 'reading';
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
    return this.#gate.state === 'waiting';
  }
}
