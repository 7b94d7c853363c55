import { Deadline } from '../common/Deadline';
import type { MonotonicMs } from '../common/delay';
import { thisMoment, type Moment } from '../common/lease';
import type { Logger } from '../common/logger';
import { failureCode, type FailureCode } from './sessionTypes';
import type { ZookeeperClient } from './ZookeeperClient';

/**
 * The error codes that count as a successful heartbeat. Only the leader of the ZooKeeper ensemble can produce them, so
 * they prove that the leader has processed the heartbeat.
 */
const LEADER_RESPONSES: ReadonlySet<FailureCode | undefined> = new Set(['NO_NODE', 'NO_AUTH', 'BAD_VERSION']);

/**
 * The znode path to which heartbeats write on ZooKeeper before 3.4, where a heartbeat cannot be a transaction. The
 * znode does not exist, so the write fails and changes nothing. This error comes from the ensemble's leader, so the
 * response proves that the leader has seen the heartbeat.
 */
export const ABSENT_PATH = '/proof-of-life';

/**
 * The expected znode version in heartbeats that are sent as write requests. No znode ever reaches this version, so the
 * write changes nothing even if somebody has created a znode at the heartbeat's path.
 */
export const IMPOSSIBLE_VERSION = 2_147_483_647;

/** The number of heartbeats per session timeout. A heartbeat times out when the next heartbeat is due. */
const BEATS_PER_TIMEOUT = 4;

export interface HeartbeatOptions {
  readonly client: ZookeeperClient;
  readonly logger: Logger;
  /**
   * Called to extend the session's lease, which is the period in which the session cannot expire. The new period starts
   * at `from`: the ZooKeeper leader is known to have restarted the session timeout at that time or later.
   */
  readonly renew: (from: Moment) => void;
}

/**
 * Sends heartbeats to confirm with the ensemble's leader that the session is alive. If a heartbeat gets no response,
 * the connection is dropped, because a dead socket may look open forever.
 *
 * A response renews the lease, which is the period in which the session cannot expire. For example, with a session
 * timeout of 8 s, heartbeat A is sent at 0 s and heartbeat B at 2 s. The response to B extends the lease to 8 s, not to
 * 10 s. The lease counts from A, because the client may be connected to a follower:
 *
 * 1. The leader restarts the session timeout only when the follower reports the session as active. The follower may
 *    lose its link to the leader before it reports B, so the lease cannot count from B.
 * 2. The follower reports every half `tickTime`. A and B are at least a quarter of the session timeout apart, and a
 *    session timeout is at least two ticks. So the follower has reported A before it receives B.
 * 3. The follower forwards reports and requests in order. So the leader had the report of A when it answered B.
 *
 * With `observerMasterPort`, an observer's reports take one more hop, through a follower. The lease is then safe only
 * if the session timeout is at least four ticks.
 *
 * A blocked event loop delays both timers and responses. So if the timer for the next heartbeat is likely to be late,
 * that heartbeat is sent immediately. As a result, the application can repeatedly block the event loop for up to a
 * sixth of the session timeout without losing the session.
 *
 * A heartbeat is normally a transaction that only checks a znode. ZooKeeper before 3.4 ignores transactions, so the
 * fallback is a write that is designed to be rejected. The client alternates between the two kinds until one of them
 * gets a response. The transaction is preferred because the leader logs every failed write.
 */
export class ZookeeperHeartbeat {
  /** The path of the znode that each heartbeat checks. The znode need not exist. */
  heartbeatPath = '/';
  readonly #options: HeartbeatOptions;
  /** The timer for the next heartbeat. */
  #timer: NodeJS.Timeout | undefined;
  /**
   * A counter that `start` and `stop` increment. Each heartbeat remembers the value at which it was sent. If the value
   * has changed when the response arrives, the response is ignored and no further heartbeat is scheduled.
   */
  #run = 0;
  /**
   * The send times of the recent heartbeats that got a response, oldest first. When a later heartbeat is answered, one
   * of these times becomes the start of the new lease, the period in which the session cannot expire.
   */
  #sent: Moment[] = [];
  #kind: 'transaction' | 'write' = 'transaction';
  /** True once any heartbeat has had a response. From then on, `#kind` no longer changes. */
  #isKindKnown = false;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /** Starts sending heartbeats. The first heartbeat is sent immediately. */
  start(): void {
    this.stop();
    this.#sent = [];
    this.#beat(this.#run, 0);
  }

  stop(): void {
    this.#run += 1;
    clearTimeout(this.#timer);
  }

  #beat(run: number, dueMs: MonotonicMs): void {
    const { client, logger } = this.#options;
    const sent = thisMoment();
    const intervalMs = client.timeoutMs / BEATS_PER_TIMEOUT;
    // If the event loop seems to be blocked, a heartbeat is sent before it is due (`dueMs`). It may then follow the
    // previous heartbeat too closely to prove anything new about the session. So still send one at `dueMs`.
    const nextMs = sent.ms < dueMs ? dueMs : sent.ms + intervalMs;
    void this.#send(new Deadline(intervalMs)).then((hasResponse) => {
      if (hasResponse) this.#isKindKnown = true;
      else if (!this.#isKindKnown) this.#kind = this.#kind === 'transaction' ? 'write' : 'transaction';
      if (run !== this.#run) return;
      if (!hasResponse) {
        logger.warn('ZooKeeper does not respond to heartbeats: switching to another server', {
          sessionId: client.sessionId,
        });
        client.dropConnection();
        return;
      }
      this.#acknowledged(sent);
      const nowMs = performance.now();
      const waitMs = nextMs - nowMs;
      if (waitMs <= nowMs - sent.ms) this.#beat(run, nextMs);
      else this.#wait(run, nextMs);
    });
  }

  /**
   * Schedules the next heartbeat for `nextMs`. It waits in short steps, and sends the heartbeat early if one of the
   * timers fires so late that the event loop must have been blocked.
   */
  #wait(run: number, nextMs: number): void {
    const stepMs = this.#options.client.timeoutMs / BEATS_PER_TIMEOUT / 2;
    const wakeMs = Math.min(nextMs, performance.now() + stepMs);
    const waitMs = Math.max(0, wakeMs - performance.now());
    this.#timer = setTimeout(() => {
      const nowMs = performance.now();
      if (nowMs >= nextMs || nowMs - wakeMs > stepMs / 2) this.#beat(run, nextMs);
      else this.#wait(run, nextMs);
    }, waitMs);
  }

  #acknowledged(sent: Moment): void {
    const reportedMs = sent.ms - this.#options.client.timeoutMs / BEATS_PER_TIMEOUT;
    const reported = this.#sent.findLastIndex((earlier) => earlier.ms <= reportedMs);
    const from = this.#sent[reported];
    if (from !== undefined) this.#options.renew(from);
    this.#sent = [...this.#sent.slice(Math.max(0, reported)), sent];
  }

  /** Sends one heartbeat. Returns true if the ensemble's leader has responded before the deadline. */
  async #send(deadline: Deadline): Promise<boolean> {
    const { client } = this.#options;
    try {
      if (this.#kind === 'transaction') await client.check(this.heartbeatPath, deadline);
      else await client.write(ABSENT_PATH, Buffer.alloc(0), IMPOSSIBLE_VERSION, deadline);
      return true;
    } catch (error) {
      return LEADER_RESPONSES.has(failureCode(error));
    }
  }
}
