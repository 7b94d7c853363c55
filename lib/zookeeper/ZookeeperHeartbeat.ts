import { Deadline } from '../common/Deadline';
import type { MonotonicMs } from '../common/delay';
import { thisMoment, type Moment } from '../common/lease';
import type { Logger } from '../common/logger';
import { failureCode, type FailureCode } from './sessionTypes';
import type { ZookeeperClient } from './ZookeeperClient';

/** Failures that only the leader of the ensemble can decide, so they renew the lease as a success does. */
const LEADER_RESPONSES: ReadonlySet<FailureCode | undefined> = new Set(['NO_NODE', 'NO_AUTH', 'BAD_VERSION']);

/** A node that is never created. A write to it fails at the leader and changes nothing. */
const ABSENT_PATH = '/proof-of-life';

/** No node reaches this version. So the write fails even if somebody creates the node. */
const IMPOSSIBLE_VERSION = 2_147_483_647;

/** The number of heartbeats per session timeout. Each must have its response before the next is due. */
const BEATS_PER_TIMEOUT = 4;

export interface HeartbeatOptions {
  readonly client: ZookeeperClient;
  readonly logger: Logger;
  /** Renews the lease: the leader started its timeout at this moment or later. */
  readonly renew: (from: Moment) => void;
}

/**
 * While there is a connection, asks the leader whether the session is alive. If a heartbeat gets no response, the
 * connection is cut, because a socket may look open forever.
 *
 * A response renews the lease only from the time of an earlier heartbeat, a quarter of the timeout before.
 * If the client is connected to a follower, its requests do not reach the session clock of the leader. The follower
 * reports activity twice a tick, so a follower that is cut off just after a heartbeat has not reported that one. But it
 * has reported the earlier one, because it sends reports and requests in order, and a quarter of the timeout is at
 * least half a tick (servers grant no timeout under two ticks).
 *
 * If the event loop is blocked, timers are as late as responses. A heartbeat whose timer would be late is sent at once,
 * so that handlers may block for a sixth of the timeout each without losing the session.
 *
 * The heartbeat is a transaction that only checks a node. ZooKeeper before 3.4 drops transactions without a response.
 * So until the first response, each failed heartbeat switches between the transaction and a write that must fail. (The
 * write has a price: the leader logs each one.)
 */
export class ZookeeperHeartbeat {
  /** The node that each heartbeat checks. It need not exist. */
  heartbeatPath = '/';
  readonly #options: HeartbeatOptions;
  /** The timer for the next heartbeat. */
  #timer: NodeJS.Timeout | undefined;
  /** Counts starts and stops, so that the response to a heartbeat of an earlier run does not continue that run. */
  #run = 0;
  /**
   * When the acknowledged heartbeats of this run were sent, oldest first, as long as they can still renew the lease.
   */
  #sent: Moment[] = [];
  #kind: 'transaction' | 'write' = 'transaction';
  /** Set after the first response. Then the kind of heartbeat never changes. */
  #isKindKnown = false;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /** Sends the first heartbeat at once. */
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
    // An early heartbeat may not extend the lease, so it must not postpone the one that is due.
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

  /** Waits until the next heartbeat is due, or until a timer is so late that the event loop must have been blocked. */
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

  /** Returns true if the leader responded. */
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
