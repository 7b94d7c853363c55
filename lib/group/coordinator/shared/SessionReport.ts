import { ConnectorError } from '../../../common/errors';
import type { Events } from '../../../common/events';
import type { SessionState } from '../../../common/lease';
import type { SessionLease } from '../../../common/SessionLease';

/**
 * Tracks the state of the coordinator session for the application. Emits an event for each change, except when the
 * member leaves the group.
 */
export class SessionReport {
  /** The state of the session. Null while this member is not in the group. */
  state: Extract<SessionState, 'connected' | 'suspended'> | null = null;
  readonly #events: Events;
  /** The member id in the latest `session:connected` event. */
  #memberId = '';

  constructor(events: Events) {
    this.#events = events;
  }

  connected(memberId: string, timeoutMs: number): void {
    if (this.state === 'connected' && this.#memberId === memberId) return;
    this.state = 'connected';
    this.#memberId = memberId;
    this.#events.emit('session:connected', { sessionId: memberId, timeoutMs });
  }

  suspended(memberId: string): void {
    if (this.state !== 'connected') return;
    this.state = 'suspended';
    this.#events.emit('session:suspended', { sessionId: memberId });
  }

  lost(memberId: string, why: string): void {
    this.state = null;
    const error = new ConnectorError('SESSION_LOST', `${why}. Other members may own its partitions`);
    this.#events.emit('session:lost', { sessionId: memberId, error });
  }

  left(): void {
    this.state = null;
  }
}

/** A process that resumes may hear of its removal before it notices that its lease is over. */
export function whyRemoved(lease: SessionLease, sessionMs: number): string {
  const removed = 'the coordinator has removed this member from the group';
  const suspension = lease.suspension(sessionMs / 2);
  return suspension === null ? removed : `${removed}, because ${suspension}`;
}

/**
 * Returns the message that explains why the session expired. `setting` and `ms` are the name and value of the timeout.
 */
export function whyExpired(lease: SessionLease, setting: string, ms: number): string {
  const limit = `${setting} (${ms})`;
  const suspension = lease.suspension(ms / 2);
  if (suspension !== null) return `no heartbeat was sent within ${limit}, because ${suspension}`;
  // Name a blocked event loop as the cause if there was one, because it keeps heartbeats from being sent.
  return lease.blockedMs(ms / 2) > 0
    ? `the event loop of this process was blocked, so no heartbeat was sent within ${limit}: divide long synchronous work, move it to a worker thread with forEachInThread, or increase that setting`
    : `the coordinator has not confirmed this member within ${limit}, or it did not join a rebalance within max.poll.interval.ms`;
}
