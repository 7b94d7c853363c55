import { backoff } from '../../common/backoff';
import { delay } from '../../common/delay';
import type { ConnectorError } from '../../common/errors';
import { EVENT_NAMES, Events } from '../../common/events';
import type { Context } from '../../config/Context';
import { asRebalanceError } from '../attemptFailures';
import type { GroupMembershipOptions } from '../GroupMembership';
import type { CreateDriver } from '../Member';
import { GatedMember, ConsumptionGate } from './ConsumptionGate';

const AFTER_FAILURE = { firstMs: 100, maxMs: 5_000 };

export interface SideOptions {
  readonly member: GroupMembershipOptions;
  readonly createDriver: CreateDriver;
  /** Called when the membership has stopped consuming, has failed to join, or has left its group. */
  readonly onChange: () => void;
  /** Called when the membership could not join. A new membership is tried after a backoff. */
  readonly onRefused: (error: ConnectorError) => void;
}

interface Current {
  readonly membership: GatedMember;
  readonly gate: ConsumptionGate;
  /** Resolves with true once the membership has joined, or with false if joining failed. */
  readonly joined: Promise<boolean>;
  /** Resolves when the rebalance that starts consumption has ended. It is replaced each time consumption starts. */
  started: Promise<unknown>;
}

/**
 * Manages a migrating connector's membership in one kind of group, either ZooKeeper or the coordinator. It joins and
 * leaves that group as the migration phase requires.
 */
export class Side {
  readonly #context: Context;
  readonly #options: SideOptions;
  #current: Current | null = null;
  /** Resolves when the previous membership has left its group. Null if no membership is leaving. */
  #leaving: Promise<void> | null = null;
  #failures = 0;

  constructor(context: Context, options: SideOptions) {
    this.#context = context;
    this.#options = options;
  }

  get membership(): GatedMember | null {
    return this.#current?.membership ?? null;
  }

  get state(): ConsumptionGate['state'] {
    return this.#current?.gate.state ?? 'waiting';
  }

  /**
   * Resolves when this membership's rebalance to start consuming has finished or failed. The method `follow` requests
   * that rebalance when the role changes to `reads`. Never rejects.
   */
  get started(): Promise<unknown> | undefined {
    return this.#current?.started;
  }

  /**
   * Takes one step towards `role`: consuming, waiting as an idle member, or (if undefined) staying out of the group.
   * Must be called again after each `onChange`.
   */
  follow(role: 'reads' | 'waits' | undefined): void {
    const current = this.#current;
    if (current === null) {
      if (role !== undefined && this.#leaving === null) this.#join(role === 'reads' ? 'reading' : 'waiting');
      return;
    }
    const { membership, gate, joined } = current;
    if (role === 'reads' && gate.state !== 'reading') {
      gate.state = 'reading';
      current.started = joined.then((hasJoined) => (hasJoined ? membership.request('migration') : null));
    } else if (role !== 'reads' && gate.state === 'reading') {
      gate.state = 'ending';
      membership.trigger('migration');
    } else if (role === undefined && gate.state === 'waiting') this.#leave(current, 0);
  }

  /** Leaves the group. If the membership is consuming, it commits first. Never rejects. */
  async close(): Promise<void> {
    await Promise.all([this.#current?.membership.close(), this.#leaving]);
  }

  #join(state: ConsumptionGate['state']): void {
    const { member, createDriver, onChange, onRefused } = this.#options;
    const gate = new ConsumptionGate(state, onChange);
    const context = { ...this.#context, events: this.#eventsDuring(gate) };
    const membership = new GatedMember(context, member, createDriver, gate);
    const joined = membership.join().then(
      () => {
        this.#failures = 0;
        return true;
      },
      (cause: unknown) => {
        if (this.#current !== current || this.#context.signal.aborted) return false;
        // The join failed, so the membership has no partitions to revoke.
        gate.state = 'waiting';
        this.#leave(current, backoff(this.#failures++, AFTER_FAILURE));
        onRefused(asRebalanceError(cause));
        onChange();
        return false;
      },
    );
    const current: Current = (this.#current = { membership, gate, joined, started: joined });
  }

  #leave({ membership }: Current, pauseMs: number): void {
    this.#current = null;
    this.#leaving = Promise.all([membership.close(), delay(pauseMs, this.#context.signal)]).then(() => {
      this.#leaving = null;
      this.#options.onChange();
    });
  }

  /**
   * Returns an emitter that forwards events to the application only while this membership owns the connector's
   * partitions.
   */
  #eventsDuring(gate: ConsumptionGate): Events {
    const events = new Events(this.#context.logger);
    for (const name of EVENT_NAMES)
      events.on(name, (payload) => gate.state !== 'waiting' && this.#context.events.emit(name, payload));
    return events;
  }
}
