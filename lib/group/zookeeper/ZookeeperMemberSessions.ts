import type { SessionState } from '../../common/lease';
import type { Context } from '../../config/Context';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import { ZookeeperMember, type ZookeeperMemberEvents, type ZookeeperMemberOptions } from './ZookeeperMember';

export interface ZookeeperMemberSessionsOptions extends Omit<ZookeeperMemberOptions, 'onChange'> {
  readonly onChange: Omit<ZookeeperMemberEvents, 'stateChanged'> & {
    /** Called when the session is lost, so other members may own our partitions by now. */
    sessionLost(session: ZookeeperSession): void;
  };
}

/**
 * Manages this member's successive ZooKeeper sessions. There is one session at a time, and `renew` replaces it after it
 * ends.
 */
export class ZookeeperMemberSessions {
  readonly #context: Context;
  readonly #options: ZookeeperMemberSessionsOptions;
  /** The member in the current session. Null until it has registered, and again while a new session is being opened. */
  #member: ZookeeperMember | null = null;
  /**
   * The most recently opened session. It is kept even while `#member` is null, so that `renew` or `close` can end it.
   */
  #session: ZookeeperSession | null = null;
  /** The last session for which `session:lost` was emitted, so that the event is not emitted twice. */
  #lostSession: ZookeeperSession | null = null;

  constructor(context: Context, options: ZookeeperMemberSessionsOptions) {
    this.#context = context;
    this.#options = options;
  }

  get sessionState(): SessionState | null {
    return this.#member?.session.state ?? null;
  }

  get lastHeartbeatMs(): number | null {
    return this.#session?.lease.renewedAtMs ?? null;
  }

  /** The member in the current session, or null if there is no session or it has ended. */
  get current(): ZookeeperMember | null {
    const state = this.sessionState;
    return state === 'connected' || state === 'suspended' ? this.#member : null;
  }

  /**
   * Replaces the previous ZooKeeper session, if any, with a new one, and registers this member in the group. If this
   * method rejects, `current` is null.
   */
  async renew(): Promise<ZookeeperMember> {
    this.#giveUpMember();
    const { events } = this.#context;
    const stateChanged: ZookeeperMemberEvents['stateChanged'] = (state, session) => {
      const { id: sessionId, timeoutMs } = session;
      if (state === 'connected') {
        this.#session = session;
        events.emit('session:connected', { sessionId, timeoutMs });
      }
      if (state === 'suspended') events.emit('session:suspended', { sessionId });
      if (state === 'lost') this.#lost(session);
    };
    const options = { ...this.#options, onChange: { ...this.#options.onChange, stateChanged } };
    return (this.#member = await ZookeeperMember.join(this.#context, options, this.#session));
  }

  /** Closes the session. Never rejects. */
  async close(): Promise<void> {
    this.#giveUpMember();
    await this.#session?.close();
  }

  #giveUpMember(): void {
    const member = this.#member;
    this.#member = null;
    // Report a lost session now, in case that has not happened yet. After the process was suspended, this code may run
    // before the session's expiry timer fires.
    if (member?.session.state === 'lost') this.#lost(member.session);
    member?.offsets.store.close();
  }

  #lost(session: ZookeeperSession): void {
    if (session === this.#lostSession) return;
    this.#lostSession = session;
    const { id: sessionId, error } = session;
    this.#context.events.emit('session:lost', { sessionId, error });
    this.#options.onChange.sessionLost(session);
  }
}
