import { randomUUID } from 'node:crypto';

import type { CoordinatorResponse, GroupCoordinator } from '../../../cluster/GroupCoordinator';
import { backoff } from '../../../common/backoff';
import { Deadline, retry } from '../../../common/Deadline';
import { delay, type MonotonicMs } from '../../../common/delay';
import { ConnectorError } from '../../../common/errors';
import type { Moment, SessionState } from '../../../common/lease';
import { SessionLease } from '../../../common/SessionLease';
import { Wakeup } from '../../../common/Wakeup';
import type { Context } from '../../../config/Context';
import {
  consumerGroupHeartbeatRequest,
  JOIN_EPOCH,
  LEAVE_EPOCH,
  STATIC_LEAVE_EPOCH,
  type ConsumerGroupHeartbeat,
  type ConsumerGroupHeartbeatResult,
} from '../../../kafka/protocol/consumerGroupHeartbeat';
import * as codes from '../../../kafka/protocol/errorCodes';
import { errorName } from '../../../kafka/protocol/errorNames';
import type { GenerationIdentity } from '../../../kafka/protocol/groupRequests';
import type { KafkaRequest } from '../../../kafka/protocol/wire';
import type { CommittingMember } from '../../../offsets/KafkaOffsetStore';
import { rebalanceTimeoutOf } from '../shared/rebalanceTimeout';
import { SessionReport, whyExpired, whyRemoved } from '../shared/SessionReport';
import { OwnedPartitions, type PartitionAssignment } from './OwnedPartitions';
import { isTemporary, ruleFor } from './reactions';
import { ProtocolRefusal, sendInOrder } from './sendInOrder';
import { ConsumerSessionTimeout } from './ConsumerSessionTimeout';

/**
 * The maximum length of the name inside a member id. It is limited because every heartbeat and commit includes the id.
 */
const MAX_NAME_CHARS = 200;
const RETRY_BACKOFF = { firstMs: 50, maxMs: 1_000 };
/**
 * How long to allow for the first rebalance of a new classic group. With several members, that takes twice
 * `group.initial.rebalance.delay.ms`, whose default is 3 s.
 */
const FIRST_REBALANCE_MS = 7_000;
/**
 * How long a join is retried after temporary errors. This is long enough to wait twice for a new group's first
 * rebalance (`FIRST_REBALANCE_MS`).
 */
const RETRY_LIMIT_MS = 15_000;
/**
 * The response timeout. It grows by this amount with each consecutive timeout, so that a slow coordinator eventually
 * gets enough time.
 */
const RESPONSE_LIMIT_MS = 5_000;
/** The timeout for leaving the group, including retries. */
const LEAVE_LIMIT_MS = 3_000;
/**
 * The minimum number of heartbeats per session timeout. With fewer, one lost heartbeat could let the session expire.
 */
const MIN_HEARTBEATS = 3;
/**
 * The heartbeat interval while this member waits for partitions. It is short because a released partition sits idle
 * until its new owner's next heartbeat.
 */
const HURRIED_PAUSE_MS = 100;
/**
 * Added to the coordinator's timeouts and intervals when waiting for them, because the coordinator needs time to act.
 */
const MARGIN_MS = 2_000;

/** The session's state from a successful join until the member leaves or is removed. */
interface MemberState {
  readonly name: 'member';
  /** The member's identity, with the member epoch as `generationId`. Each epoch gets a new object. */
  identity: GenerationIdentity;
  readonly identities: WeakSet<GenerationIdentity>;
  readonly partitions: OwnedPartitions;
  readonly ending: AbortController;
  /** Wakes the heartbeat loop, so that the next heartbeat is sent at once. */
  readonly wakeup: Wakeup;
  /** The heartbeat interval that the coordinator has requested. */
  intervalMs: number;
  /**
   * The last time at which this member is known to have had no partitions to release. When the coordinator revokes a
   * partition, it allows one rebalance timeout for the release. We do not know exactly when that timeout starts, so we
   * count it from this time, which is the earliest possible start.
   */
  settledMs: MonotonicMs;
}

/**
 * The states of the session.
 *
 * - `outside`: the coordinator does not know the member id. Sending a join leads to `unknown`.
 * - `unknown`: the coordinator may or may not know the member id. A successful join leads to `member`.
 * - `member`: the member is in the group and sends heartbeats. Losing the session leads to `unknown`.
 * - `leaving`: entered from `unknown` or `member`. The response to the leave request leads to `outside`.
 *
 * After leaving, the member takes a new member id. With the old id, a delayed copy of the leave request could remove
 * the member after it has rejoined.
 */
type State =
  | { readonly name: 'outside' | 'unknown' }
  | MemberState
  | { readonly name: 'leaving'; readonly epoch: number };

/** The partitions that the coordinator has assigned to this member. */
export interface SessionAssignment {
  /** The assigned partitions. Each change replaces the array, so changes can be detected by identity. */
  readonly assigned: readonly PartitionAssignment[];
  /** Aborted when the session ends, and the member thereby loses all these partitions. */
  readonly signal: AbortSignal;
}

type Response = CoordinatorResponse<ConsumerGroupHeartbeatResult>;

export interface ConsumerSessionOptions {
  readonly coordinator: GroupCoordinator;
  readonly onAssignment: () => void;
  /** Called when a heartbeat fails because the client lacks Describe permission for a subscribed topic. */
  readonly onTopicRefused: () => void;
  /** Called when the session is lost, so other members may own the partitions by now. */
  readonly onLost: () => void;
  /** Called when another process has joined with the same `group.instance.id`. */
  readonly onFenced: (error: ConnectorError) => void;
}

/**
 * Manages this member's session with the coordinator under KIP-848: its member id, its epoch, its partitions, and its
 * lease (the time until which the session cannot have expired). Joining, heartbeats and leaving all use
 * ConsumerGroupHeartbeat. Every request includes all fields, so a lost response does no harm.
 */
export class ConsumerSession implements CommittingMember {
  readonly lease = new SessionLease({ over: () => this.#leaseIsOver(), clockJumped: () => this.#beatNow() });
  readonly #context: Context;
  readonly #options: ConsumerSessionOptions;
  readonly #timeout: ConsumerSessionTimeout;
  readonly #report: SessionReport;
  #state: State = { name: 'outside' };
  #memberId: string;
  #topics: readonly string[] = [];
  /**
   * When this member began to send faster heartbeats because it is waiting for partitions. Null if it is not waiting.
   */
  #hurriesSinceMs: MonotonicMs | null = null;
  /** The number of consecutive request timeouts. It is reset when the session ends. */
  #timeouts = 0;

  constructor(context: Context, options: ConsumerSessionOptions) {
    this.#context = context;
    this.#options = options;
    this.#memberId = newMemberId(context.config);
    this.#timeout = new ConsumerSessionTimeout(context, options.coordinator);
    this.#report = new SessionReport(context.events);
  }

  get state(): SessionState | null {
    return this.#report.state;
  }

  get generation(): GenerationIdentity | null {
    return this.#member?.identity ?? null;
  }

  /** The current assignment, or null if this member is not in the group and has to join. */
  get assignment(): SessionAssignment | null {
    const member = this.#member;
    return member && { assigned: member.partitions.assigned, signal: member.ending.signal };
  }

  /** The time within which all members learn of a change in the group: one heartbeat interval plus a margin. */
  get noticeMs(): number {
    return (this.#member?.intervalMs ?? 0) + MARGIN_MS;
  }

  /** Returns the deadline for the response to one request. */
  deadline(signal = this.#context.signal): Deadline {
    const maxMs =
      this.#member === null ? this.#context.config['socket.timeout.ms'] : this.#leaseMs / MIN_HEARTBEATS;
    return new Deadline(Math.min(maxMs, RESPONSE_LIMIT_MS * (1 + this.#timeouts)), signal);
  }

  /**
   * Joins the group as a member that owns no partitions. The caller must first stop any partitions from an earlier
   * session. Rejects with a `ProtocolRefusal` if the brokers refuse KIP-848, with BROKER_ERROR if the error is
   * permanent, or with BROKER_UNREACHABLE if a retry may succeed.
   */
  async join(topics: readonly string[]): Promise<void> {
    const { logger, signal } = this.#context;
    const startedMs = performance.now();
    this.#topics = topics;
    const result = await retry(
      new Deadline(Infinity, signal),
      async (retries) => {
        if (retries > 0) this.#beginToLeave({ forGood: false });
        if (this.#state.name === 'leaving') await this.#sendLeave(this.#state.epoch, signal);
        return whileTemporary(() => this.#heartbeat(null), 'joining', signal);
      },
      {
        pauseMs: (last, retries) => {
          // Retry for one session timeout plus a margin. Compute this limit on each retry, because the session timeout
          // is known only after the first attempt.
          const isLate = performance.now() - startedMs > this.#timeout.ms + MARGIN_MS;
          if (ruleFor(last.response).joining !== 'leave first' || isLate) return null;
          if (retries === 1) {
            const text = `this member cannot join yet. After a crash, it must wait for up to ${this.#timeout.ms} ms, until the session of its predecessor has ended`;
            logger.warn(text, { error: this.#failure(last, 'BROKER_ERROR') });
          }
          return backoff(retries, RETRY_BACKOFF);
        },
      },
    );
    const reaction = ruleFor(result.response).joining;
    if (reaction === 'accept') {
      this.#enter(result);
      return;
    }
    const mayPass = isTemporary(reaction) || reaction === 'check topics';
    const error = this.#failure(result, mayPass ? 'BROKER_UNREACHABLE' : 'BROKER_ERROR');
    if (reaction === 'use classic') throw new ProtocolRefusal(error.message);
    if (reaction === 'stop') this.#options.onFenced(error);
    throw error;
  }

  /** Changes the subscribed topics, and sends a heartbeat to tell the coordinator. */
  subscribe(topics: readonly string[]): void {
    this.#topics = topics;
    this.#beatNow();
  }

  /** Turns faster heartbeats on or off. They are used while this member waits for partitions. */
  hurry(isWaiting: boolean): void {
    this.#hurriesSinceMs = isWaiting ? performance.now() : null;
    if (isWaiting) this.#beatNow();
  }

  /**
   * Tells the coordinator that the revoked partitions are released, except those in `inUse`. The released partitions
   * must already be stopped and committed.
   */
  keepOnly(inUse: Iterable<PartitionAssignment>): void {
    if (this.#member?.partitions.keepOnly(inUse) === true) this.#beatNow();
  }

  /**
   * Leaves the group. All partitions must already be stopped and committed. Never rejects.
   *
   * @param forGood - if false, a static member's partitions stay reserved for the next process with its instance id
   */
  async leave(options: { readonly forGood: boolean }): Promise<void> {
    this.#end();
    this.#report.left();
    if (this.#state.name === 'outside') return;
    const epoch = this.#beginToLeave(options);
    try {
      await new Deadline(LEAVE_LIMIT_MS).run((signal) => this.#sendLeave(epoch, signal));
    } catch (error) {
      this.#context.logger.info('the coordinator could not be told that this member leaves the group', {
        error,
      });
    }
  }

  /** Drops the session. Called when the cluster was replaced. */
  forget(): void {
    this.#lose('the cluster was replaced');
  }

  /**
   * Returns true if `identity` (a member id and epoch) belongs to the current session. If so, a commit that was first
   * sent with that identity can be retried safely. The commit's partitions cannot have moved to another member, because
   * this member releases a partition only after all commits for it have finished.
   */
  hasOwnedSince(identity: GenerationIdentity): boolean {
    return this.#member?.identities.has(identity) === true;
  }

  mayRepeat(errorCode: number, identity: GenerationIdentity): boolean {
    if (errorCode !== codes.STALE_MEMBER_EPOCH || !this.hasOwnedSince(identity)) return false;
    // Send a heartbeat to learn the new epoch, because the response that contained it may have been lost.
    if (identity === this.generation) this.#beatNow();
    return true;
  }

  /** Called when a commit is refused. Sends a heartbeat to find out whether this member is still in the group. */
  commitRefused(): void {
    this.#beatNow();
  }

  get #member(): MemberState | null {
    return this.#state.name === 'member' ? this.#state : null;
  }

  get #leaseMs(): number {
    return Math.min(this.#timeout.ms, rebalanceTimeoutOf(this.#context.config));
  }

  /** The time since the last accepted heartbeat was sent. */
  get #leaseAgeMs(): number {
    return performance.now() - (this.lease.renewedAtMs ?? 0);
  }

  /**
   * True if the coordinator has accepted no heartbeat for an unusually long time, which suggests that the event loop
   * was blocked. The next heartbeat is then urgent: sending other requests first could let the session expire.
   */
  get #isShortOfTime(): boolean {
    return this.state === 'connected' && this.#leaseAgeMs > this.#leaseMs / MIN_HEARTBEATS;
  }

  #enter(result: Response): void {
    const member: MemberState = {
      name: 'member',
      identity: this.#identityWith(result.response.memberEpoch),
      identities: new WeakSet(),
      partitions: new OwnedPartitions(),
      ending: new AbortController(),
      wakeup: new Wakeup(),
      intervalMs: result.response.heartbeatIntervalMs,
      settledMs: result.sentAt.ms,
    };
    this.#state = member;
    this.#accept(member, result, null);
    void this.#beat(member);
  }

  /** Sends heartbeats until the session ends, even after failures. */
  async #beat(member: MemberState): Promise<void> {
    const { logger } = this.#context;
    const { signal } = member.ending;
    /**
     * When we first tried to tell the coordinator that this member has no partitions left to release. Null if we have
     * not tried since the last accepted heartbeat. A retry keeps the earlier time, because a heartbeat that seemed to
     * fail may still have reached the coordinator.
     */
    let releasedMs: number | null = null;
    for (let retries = 0; ;) {
      if (retries === 0) await this.#untilNextBeat(member);
      else await delay(Math.min(backoff(retries - 1, RETRY_BACKOFF), this.#pauseMs(member)), signal);
      if (this.#state !== member) return;
      if (!member.partitions.mustRelease) releasedMs ??= performance.now();
      const result = await this.#heartbeat(member).catch((error: unknown) => ({ error }));
      if (this.#state !== member) return;
      retries += 1;
      if ('error' in result) {
        if (result.error instanceof ProtocolRefusal) {
          this.#lose(result.error.message);
          return;
        }
        logger.debug('a heartbeat has failed', result);
        this.#report.suspended(this.#memberId);
        continue;
      }
      const reaction = ruleFor(result.response).member;
      if (reaction === 'accept') {
        this.#accept(member, result, releasedMs);
        [retries, releasedMs] = [0, null];
        continue;
      }
      const error = this.#failure(result, 'BROKER_ERROR');
      if (reaction === 'lose') {
        this.#lose(`${whyRemoved(this.lease, this.#timeout.ms)}: ${error.message}`);
        return;
      }
      if (reaction === 'stop') {
        this.#end();
        this.#options.onFenced(error);
        return;
      }
      if (reaction === 'check topics') this.#options.onTopicRefused();
      const isNews = reaction === 'fail' && this.state === 'connected';
      logger[isNews ? 'warn' : 'debug']('the coordinator has refused a heartbeat', { error });
      this.#report.suspended(this.#memberId);
    }
  }

  #accept(member: MemberState, { response, broker, sentAt }: Response, releasedMs: number | null): void {
    const { memberEpoch, heartbeatIntervalMs, assignment } = response;
    if (memberEpoch !== member.identity.generationId) member.identity = this.#identityWith(memberEpoch);
    member.identities.add(member.identity);
    member.intervalMs = heartbeatIntervalMs;
    const hasChanged = assignment !== null && member.partitions.accept(assignment);
    member.settledMs = member.partitions.mustRelease ? (releasedMs ?? member.settledMs) : sentAt.ms;
    this.#extendLease(member, sentAt);
    this.#timeout.confirmedBy(broker, heartbeatIntervalMs);
    if (this.#timeout.isDue) this.#beatNow();
    this.#report.connected(this.#memberId, this.#timeout.ms);
    if (hasChanged) this.#options.onAssignment();
  }

  /**
   * Extends the lease, which is the period in which the coordinator cannot remove this member. The lease ends at the
   * earlier of two times:
   *
   * - One session timeout after `sentAt`. The member could then be removed for sending no heartbeat.
   * - One rebalance timeout after `settledMs`, the last time at which the member had no partitions to release. It could
   *   then be removed for not releasing revoked partitions, even if it keeps sending heartbeats.
   */
  #extendLease({ settledMs }: MemberState, sentAt: Moment): void {
    const releaseByMs = settledMs + rebalanceTimeoutOf(this.#context.config);
    this.lease.extend(sentAt, Math.min(this.#timeout.ms, releaseByMs - sentAt.ms));
  }

  /**
   * Waits until the next heartbeat is due. The interval counts from when the last heartbeat was sent, because a blocked
   * event loop may have delayed its response. If the heartbeat is already overdue, no timer is used, because the
   * application could block the event loop again before the timer fires.
   */
  async #untilNextBeat(member: MemberState): Promise<void> {
    const dueInMs = this.#intervalMs(member) - this.#leaseAgeMs;
    if (dueInMs <= 0) member.wakeup.wake();
    await member.wakeup.wait(member.ending.signal, Math.min(dueInMs, this.#pauseMs(member)));
  }

  #intervalMs({ intervalMs }: MemberState): number {
    return Math.min(intervalMs, this.#leaseMs / MIN_HEARTBEATS);
  }

  /**
   * Returns the time between heartbeats. Normally this is the regular heartbeat interval.
   *
   * While this member is waiting for partitions, heartbeats are much more frequent, so that it gets each partition soon
   * after its release. The release should come within about one regular interval, because the old owner learns of the
   * move at its next heartbeat. If the wait lasts longer, the heartbeats gradually slow down to the regular interval.
   */
  #pauseMs(member: MemberState): number {
    const waitedMs = performance.now() - (this.#hurriesSinceMs ?? -Infinity);
    const hurriedMs = Math.max(HURRIED_PAUSE_MS, (waitedMs - this.noticeMs) / 4);
    return Math.min(this.#intervalMs(member), hurriedMs);
  }

  #beatNow(): void {
    this.#member?.wakeup.wake();
  }

  /**
   * Sends one ConsumerGroupHeartbeat.
   *
   * @param member - the current session, or null to join
   */
  async #heartbeat(member: MemberState | null): Promise<Response> {
    const deadline = this.deadline(member?.ending.signal);
    const request = (): KafkaRequest<ConsumerGroupHeartbeatResult> => {
      if (member === null) {
        this.#state = { name: 'unknown' };
        return this.#request({ memberEpoch: JOIN_EPOCH, owned: [] });
      }
      return this.#request({ memberEpoch: member.identity.generationId, owned: member.partitions.owned });
    };
    try {
      if (this.#timeout.isDue) {
        if (this.#isShortOfTime) this.#timeout.updateMeanwhile(deadline.signal);
        else await this.#timeout.update(deadline);
      }
      const result = await sendInOrder(this.#options.coordinator, request, deadline);
      this.#timeouts = 0;
      return result;
    } catch (error) {
      // Count only slow failures as timeouts. A refused connection says nothing about how slow the coordinator is.
      if (!deadline.signal.aborted && deadline.leftMs < deadline.limitMs / 2) this.#timeouts += 1;
      throw error;
    }
  }

  /** Enters the state `leaving`, and returns the special member epoch to send in the leave request. */
  #beginToLeave({ forGood }: { readonly forGood: boolean }): number {
    const isStatic = this.#context.config['group.instance.id'] !== undefined;
    const epoch = isStatic && !forGood ? STATIC_LEAVE_EPOCH : LEAVE_EPOCH;
    this.#state = { name: 'leaving', epoch };
    return epoch;
  }

  /**
   * Sends the leave request. Rejects if there is no response, or if a temporary error outlasts the retries. Any other
   * response, such as UNKNOWN_MEMBER_ID, counts as success.
   */
  async #sendLeave(memberEpoch: number, signal: AbortSignal): Promise<void> {
    // Send no topics and no assignor, because the request would fail if the coordinator refused one of them.
    const request = this.#request({ memberEpoch, topics: [], assignor: null });
    const send = (): Promise<Response> =>
      sendInOrder(this.#options.coordinator, () => request, this.deadline(signal));
    const result = await whileTemporary(send, 'member', signal);
    if (isTemporary(ruleFor(result.response).member)) throw this.#failure(result, 'BROKER_UNREACHABLE');
    this.#memberId = newMemberId(this.#context.config);
    this.#state = { name: 'outside' };
  }

  #request(fields: Partial<ConsumerGroupHeartbeat>): KafkaRequest<ConsumerGroupHeartbeatResult> {
    const { config } = this.#context;
    const { group, memberId, instanceId } = this.#identityWith(JOIN_EPOCH);
    return consumerGroupHeartbeatRequest({
      group,
      memberId,
      memberEpoch: JOIN_EPOCH,
      instanceId,
      rackId: config['client.rack'] || null,
      rebalanceTimeoutMs: rebalanceTimeoutOf(config),
      topics: this.#topics,
      assignor: config['group.remote.assignor'] ?? null,
      owned: [],
      ...fields,
    });
  }

  #identityWith(memberEpoch: number): GenerationIdentity {
    const { config } = this.#context;
    return {
      group: config['group.id'],
      memberId: this.#memberId,
      instanceId: config['group.instance.id'] ?? null,
      generationId: memberEpoch,
    };
  }

  #leaseIsOver(): void {
    const member = this.#member;
    if (member === null) return;
    const { setting, ms } = this.#timeout;
    const rebalanceMs = rebalanceTimeoutOf(this.#context.config);
    if (member.partitions.mustRelease && performance.now() >= member.settledMs + rebalanceMs)
      this.#lose(
        `this member has not released its revoked partitions within max.poll.interval.ms (${rebalanceMs})`,
      );
    else
      this.#lose(whyExpired(this.lease, ms <= rebalanceMs ? setting : 'max.poll.interval.ms', this.#leaseMs));
  }

  #lose(why: string): void {
    if (this.#member === null) return;
    this.#end();
    this.#report.lost(this.#memberId, why);
    this.#options.onLost();
  }

  #end(): void {
    const member = this.#member;
    if (member === null) return;
    this.#state = { name: 'unknown' };
    this.#hurriesSinceMs = null;
    this.#timeouts = 0;
    this.lease.end();
    member.ending.abort();
  }

  #failure(result: Response, code: 'BROKER_ERROR' | 'BROKER_UNREACHABLE'): ConnectorError {
    const { broker, response } = result;
    const { errorCode, errorMessage } = response;
    const { advice } = ruleFor(result.response);
    return new ConnectorError(
      code,
      `broker ${broker} responded to ConsumerGroupHeartbeat for group "${this.#context.config['group.id']}" with ` +
        errorName(errorCode) +
        (errorMessage ? ` (${errorMessage})` : '') +
        (advice === undefined ? '' : `: ${advice}`),
      { broker, brokerCode: errorCode },
    );
  }
}

/**
 * Generates a member id in the format that coordinators use for classic members, so that admin tools show which client
 * it belongs to.
 */
function newMemberId(config: Context['config']): string {
  const name = config['group.instance.id'] ?? config['client.id'];
  return `${Array.from(name).slice(0, MAX_NAME_CHARS).join('')}-${randomUUID()}`;
}

/** Retries a request for up to `RETRY_LIMIT_MS` while its error is temporary. Returns the last response. */
function whileTemporary(
  send: () => Promise<Response>,
  role: 'joining' | 'member',
  signal: AbortSignal,
): Promise<Response> {
  return retry(new Deadline(RETRY_LIMIT_MS, signal), send, {
    pauseMs: ({ response }, retries) => {
      const reaction = ruleFor(response)[role];
      if (reaction === 'wait') return FIRST_REBALANCE_MS;
      return reaction === 'retry' ? backoff(retries, RETRY_BACKOFF) : null;
    },
  });
}
