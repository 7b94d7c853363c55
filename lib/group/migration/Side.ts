import { backoff } from '../../common/backoff';
import { delay } from '../../common/delay';
import type { ConnectorError } from '../../common/errors';
import { EVENT_NAMES, Events } from '../../common/events';
import type { Context } from '../../config/Context';
import { asRebalanceError } from '../attemptFailures';
import type { GroupMembershipOptions } from '../GroupMembership';
import type { CreateDriver } from '../Member';
import { MemberInTurn, Turn } from './Turn';

const AFTER_FAILURE = { firstMs: 100, maxMs: 5_000 };

export interface SideOptions {
  readonly member: GroupMembershipOptions;
  readonly createDriver: CreateDriver;
  /** Called when a turn has ended or begun, or a membership can be created. */
  readonly onChange: () => void;
  /** Called when a membership could not join. Another one is tried. */
  readonly onRefused: (error: ConnectorError) => void;
}

interface Current {
  readonly membership: MemberInTurn;
  readonly turn: Turn;
  /** Resolves with whether it has joined. */
  readonly joined: Promise<boolean>;
  /** Resolves after the first rebalance of its latest turn. */
  started: Promise<unknown>;
}

/** The membership of a migrating connector in one kind of group. It comes and goes with the phases. */
export class Side {
  readonly #context: Context;
  readonly #options: SideOptions;
  #current: Current | null = null;
  /** Resolves when the last membership has left its group; null after that. */
  #leaving: Promise<void> | null = null;
  #failures = 0;

  constructor(context: Context, options: SideOptions) {
    this.#context = context;
    this.#options = options;
  }

  get membership(): MemberInTurn | null {
    return this.#current?.membership ?? null;
  }

  get turn(): Turn['state'] {
    return this.#current?.turn.state ?? 'waiting';
  }

  /** Resolves after the first rebalance of this turn, or when that has been given up. Never rejects. */
  get started(): Promise<unknown> | undefined {
    return this.#current?.started;
  }

  /** Takes the next step towards this role. Must be called again after each `onChange`. */
  follow(role: 'reads' | 'waits' | undefined): void {
    const current = this.#current;
    if (current === null) {
      if (role !== undefined && this.#leaving === null) this.#join(role === 'reads' ? 'reading' : 'waiting');
      return;
    }
    const { membership, turn, joined } = current;
    if (role === 'reads' && turn.state !== 'reading') {
      turn.state = 'reading';
      current.started = joined.then((hasJoined) => (hasJoined ? membership.request('migration') : null));
    } else if (role !== 'reads' && turn.state === 'reading') {
      turn.state = 'ending';
      membership.trigger('migration');
    } else if (role === undefined && turn.state === 'waiting') this.#leave(current, 0);
  }

  /** With the turn, the membership commits first. Never rejects. */
  async close(): Promise<void> {
    await Promise.all([this.#current?.membership.close(), this.#leaving]);
  }

  #join(state: Turn['state']): void {
    const { member, createDriver, onChange, onRefused } = this.#options;
    const turn = new Turn(state, onChange);
    const context = { ...this.#context, events: this.#eventsDuring(turn) };
    const membership = new MemberInTurn(context, member, createDriver, turn);
    const joined = membership.join().then(
      () => {
        this.#failures = 0;
        return true;
      },
      (cause: unknown) => {
        if (this.#current !== current || this.#context.signal.aborted) return false;
        turn.state = 'waiting'; // it has claimed nothing
        this.#leave(current, backoff(this.#failures++, AFTER_FAILURE));
        onRefused(asRebalanceError(cause));
        onChange();
        return false;
      },
    );
    const current: Current = (this.#current = { membership, turn, joined, started: joined });
  }

  #leave({ membership }: Current, pauseMs: number): void {
    this.#current = null;
    this.#leaving = Promise.all([membership.close(), delay(pauseMs, this.#context.signal)]).then(() => {
      this.#leaving = null;
      this.#options.onChange();
    });
  }

  /** The application hears only of the membership that its partitions depend on. */
  #eventsDuring(turn: Turn): Events {
    const events = new Events(this.#context.logger);
    for (const name of EVENT_NAMES)
      events.on(name, (payload) => turn.state !== 'waiting' && this.#context.events.emit(name, payload));
    return events;
  }
}
