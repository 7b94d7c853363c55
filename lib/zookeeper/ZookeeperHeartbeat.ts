import { Deadline } from '../common/Deadline';
import type { MonotonicMs } from '../common/delay';
import { thisMoment, type Moment } from '../common/lease';
import type { Logger } from '../common/logger';
import { failureCode, type FailureCode } from './sessionTypes';
import type { ZookeeperClient } from './ZookeeperClient';

/**
 * The error codes that only the ensemble's leader can produce for a heartbeat. They prove that the leader has processed
 * the heartbeat, so they count as a successful heartbeat.
 */
const LEADER_RESPONSES: ReadonlySet<FailureCode | undefined> = new Set(['NO_NODE', 'NO_AUTH', 'BAD_VERSION']);

/** The path for heartbeats that are sent as writes. The znode never exists, so the leader rejects the write. */
const ABSENT_PATH = '/proof-of-life';

/** A version that no znode ever reaches. It makes a heartbeat write fail even if somebody has created the znode. */
const IMPOSSIBLE_VERSION = 2_147_483_647;

/** The number of heartbeats per session timeout. A heartbeat times out when the next heartbeat is due. */
const BEATS_PER_TIMEOUT = 4;

export interface HeartbeatOptions {
  readonly client: ZookeeperClient;
  readonly logger: Logger;
  /**
   * Renews the lease, the period in which the session cannot expire. The ensemble's leader is known to have restarted
   * the session timeout at the time `from` or later.
   */
  readonly renew: (from: Moment) => void;
}

/**
 * Sends heartbeats that confirm with the ensemble's leader that the session is alive. If a heartbeat gets no response,
 * the connection is dropped, because a dead socket may look open forever.
 *
 * A response renews the lease (the period in which the session cannot expire). The renewal counts not from that
 * heartbeat, but from an earlier heartbeat, sent at least a quarter of the session timeout before. The reason is that a
 * request through a follower does not itself restart the session timeout on the leader. The follower reports session
 * activity separately, twice per tick, and may be cut off before it has reported the latest heartbeat. It must have
 * reported the earlier heartbeat, though: it sends reports and requests in order, and a quarter of the timeout is at
 * least half a tick, because servers grant no timeout below two ticks.
 *
 * A blocked event loop delays both timers and responses. So if a timer is likely to be late, the next heartbeat is sent
 * immediately. This lets each of the application's handlers block for a sixth of the timeout without losing the
 * session.
 *
 * A heartbeat is a transaction that only checks a znode. ZooKeeper before 3.4 ignores transactions, so until the first
 * response arrives, each failed heartbeat switches between a transaction and a write that must fail. The transaction is
 * preferred because the leader logs every failed write.
 */
export class ZookeeperHeartbeat {
  /** The path of the znode that each heartbeat checks. The znode need not exist. */
  heartbeatPath = '/';
  readonly #options: HeartbeatOptions;
  /** The timer for the next heartbeat. */
  #timer: NodeJS.Timeout | undefined;
  /**
   * A generation counter that `start` and `stop` increment. A response to a heartbeat from an older generation is
   * stale, and does not schedule another heartbeat.
   */
  #run = 0;
  /**
   * The send times of the recent heartbeats that got a response, oldest first. A later response renews the session's
   * lease from one of these times.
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
    // A heartbeat that is sent early may not extend the lease, so it must not postpone the next scheduled heartbeat.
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
