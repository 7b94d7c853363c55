// Import the timers instead of using the globals, so that the servers keep running when a test installs fake timers.
import { performance } from 'node:perf_hooks';
import { clearImmediate, clearTimeout, setImmediate, setTimeout } from 'node:timers';

import type { ZookeeperRelease } from '../protocol/ZookeeperRelease';
import type { Session } from './Session';

export interface SessionTableOptions {
  readonly release: ZookeeperRelease;
  /** The length of a tick. Session expiry times are rounded up to a multiple of this value. */
  readonly tickTimeMs: number;
  /** Called to close a session that has timed out. */
  readonly expire: (session: Session) => void;
}

/** Tracks the open sessions and expires those that time out. No session expires while the table is paused. */
export class SessionTable {
  readonly #options: SessionTableOptions;
  readonly #sessions = new Map<bigint, Session>();
  #isPaused = true;
  /**
   * The timer for the next expiry check. It is set for the earliest session deadline. That deadline may be extended in
   * the meantime, so the timer can fire without any session having expired.
   */
  #timer: NodeJS.Timeout | null = null;
  #timerDueMs = Infinity;
  /**
   * The handle of the setImmediate call that checks for expired sessions. When the expiry timer fires, that check is
   * deferred with setImmediate so that pending I/O is processed first.
   */
  #check: NodeJS.Immediate | null = null;

  constructor(options: SessionTableOptions) {
    this.#options = options;
  }

  get all(): readonly Session[] {
    return [...this.#sessions.values()];
  }

  get(id: bigint): Session | undefined {
    return this.#sessions.get(id);
  }

  add(session: Session): void {
    this.#sessions.set(session.id, session);
    this.touch(session);
  }

  remove(session: Session): void {
    this.#sessions.delete(session.id);
  }

  /** Restarts the session's timeout. */
  touch(session: Session): void {
    const tick = this.#options.tickTimeMs;
    const deadlineMs = (Math.floor((performance.now() + session.timeoutMs) / tick) + 1) * tick;
    // ZooKeeper 3.4 never moves a session's deadline earlier, even if the client reconnects with a shorter timeout.
    const isEarlier = deadlineMs < session.deadlineMs && session.deadlineMs !== Infinity;
    if (isEarlier && this.#options.release === '3.4') return;
    session.deadlineMs = deadlineMs;
    if (deadlineMs < this.#timerDueMs) this.#arm();
  }

  pause(): void {
    this.#isPaused = true;
    this.#disarm();
  }

  /** Resumes session expiry and restarts the timeouts of all sessions, as a newly elected leader does. */
  resume(): void {
    this.#isPaused = false;
    for (const session of this.#sessions.values()) {
      // Forget the old deadline. With ZooKeeper 3.4, `touch` would keep a later one, and would not start the timer.
      session.deadlineMs = Infinity;
      this.touch(session);
    }
  }

  #arm(): void {
    this.#disarm();
    if (this.#isPaused) return;
    let earliestMs = Infinity;
    for (const { deadlineMs } of this.#sessions.values()) earliestMs = Math.min(earliestMs, deadlineMs);
    if (earliestMs === Infinity) return;
    this.#timerDueMs = earliestMs;
    this.#timer = setTimeout(
      () => {
        // Let pending I/O run first, because a request that arrived while the process was busy may keep its session
        // alive.
        this.#check = setImmediate(() => this.#expireDue());
      },
      Math.max(0, Math.ceil(earliestMs - performance.now())),
    );
  }

  #disarm(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    if (this.#check !== null) clearImmediate(this.#check);
    this.#timer = null;
    this.#check = null;
    this.#timerDueMs = Infinity;
  }

  #expireDue(): void {
    const nowMs = performance.now();
    for (const session of this.all) {
      if (session.deadlineMs <= nowMs) this.#options.expire(session);
    }
    this.#arm();
  }
}
