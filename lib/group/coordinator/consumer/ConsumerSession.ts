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
import { REMOVED, SessionReport, whyExpired } from '../shared/SessionReport';
import { Grants, type Grant } from './Grants';
import { isTemporary, ruleFor } from './reactions';
import { ProtocolRefusal, sendInOrder } from './sendInOrder';
import { SessionTimeout } from './SessionTimeout';

/** In a member id, which each heartbeat and commit carries. */
const MAX_NAME_CHARS = 200;
const RETRY_BACKOFF = { firstMs: 50, maxMs: 1_000 };
/** A first rebalance of several members takes twice `group.initial.rebalance.delay.ms`, whose default is 3 s. */
const FIRST_REBALANCE_MS = 7_000;
/** How long a join is repeated after temporary errors, before it is reported as failed. Two first rebalances fit into it. */
const RETRY_LIMIT_MS = 15_000;
/** A lost response costs this much. Each one in a row adds as much, so that a slow coordinator gets its time. */
const RESPONSE_LIMIT_MS = 5_000;
/** How long `leave` may take in total. */
const LEAVE_LIMIT_MS = 3_000;
/** With fewer heartbeats per timeout, one that is lost could cost the lease. */
const MIN_HEARTBEATS = 3;
/** A released partition is unread until the next heartbeat of its new owner. */
const HURRIED_PAUSE_MS = 100;
/** Beyond a timeout or an interval of the coordinator, which needs a moment to act. */
const MARGIN_MS = 2_000;

/** This member from an accepted join until it leaves or is lost. */
interface MemberState {
  readonly name: 'member';
  /** With the member epoch as its generation. A new object for each epoch. */
  identity: GenerationIdentity;
  readonly identities: WeakSet<GenerationIdentity>;
  readonly grants: Grants;
  readonly ending: AbortController;
  /** Sends the next heartbeat at once. */
  readonly wakeup: Wakeup;
  /** As the coordinator demands. */
  intervalMs: number;
  /** The coordinator cannot have started to wait for a release before this. */
  settledMs: MonotonicMs;
}

/**
 * - `outside`: the coordinator does not know the member id. `join` leads to `unknown`.
 * - `unknown`: it may. An accepted join leads to `member`.
 * - `member`: heartbeats renew the lease. The member is reconciling while it has revoked partitions to release, and
 *   otherwise stable. A loss leads to `unknown`.
 * - `leaving`: follows any of the last two. A response to the leave leads to `outside`, with a new member id: an earlier
 *   leave that got no response may still arrive, and must not remove a member that reads.
 */
type State =
  | { readonly name: 'outside' | 'unknown' }
  | MemberState
  | { readonly name: 'leaving'; readonly epoch: number };

/** What a member may read. */
export interface SessionAssignment {
  /** A new array after each change. */
  readonly grants: readonly Grant[];
  /** Aborted when all of them are lost. */
  readonly signal: AbortSignal;
}

type Response = CoordinatorResponse<ConsumerGroupHeartbeatResult>;

export interface ConsumerSessionOptions {
  readonly coordinator: GroupCoordinator;
  readonly onAssignment: () => void;
  /** The client may not describe one of the topics. */
  readonly onTopicRefused: () => void;
  /** Other members may own the partitions by now. */
  readonly onLost: () => void;
  /** Another process has taken the place of this static member. */
  readonly onFenced: (error: ConnectorError) => void;
}

/**
 * This member as the coordinator knows it in the protocol of KIP-848: its id, its epoch, its partitions, and the lease on
 * them. One request does everything, ConsumerGroupHeartbeat. It always has all fields, so a lost response does no harm.
 */
export class ConsumerSession implements CommittingMember {
  readonly lease = new SessionLease({ over: () => this.#leaseIsOver(), clockJumped: () => this.#beatNow() });
  readonly #context: Context;
  readonly #options: ConsumerSessionOptions;
  readonly #timeout: SessionTimeout;
  readonly #report: SessionReport;
  #state: State = { name: 'outside' };
  #memberId: string;
  #topics: readonly string[] = [];
  /** Since when this member has been waiting for partitions; null if it is not. */
  #hurriesSinceMs: MonotonicMs | null = null;
  /** Requests in a row that have used up their time, since the last loss. */
  #timeouts = 0;

  constructor(context: Context, options: ConsumerSessionOptions) {
    this.#context = context;
    this.#options = options;
    this.#memberId = newMemberId(context.config);
    this.#timeout = new SessionTimeout(context, options.coordinator);
    this.#report = new SessionReport(context.events);
  }

  get state(): SessionState | null {
    return this.#report.state;
  }

  get generation(): GenerationIdentity | null {
    return this.#member?.identity ?? null;
  }

  /** Null if this member has to join. */
  get assignment(): SessionAssignment | null {
    const member = this.#member;
    return member && { grants: member.grants.assigned, signal: member.ending.signal };
  }

  /** Within this time, all members have heard of a change of the group. */
  get noticeMs(): number {
    return (this.#member?.intervalMs ?? 0) + MARGIN_MS;
  }

  /** For the response to a request. */
  deadline(signal = this.#context.signal): Deadline {
    const maxMs =
      this.#member === null ? this.#context.config['socket.timeout.ms'] : this.#leaseMs / MIN_HEARTBEATS;
    return new Deadline(Math.min(maxMs, RESPONSE_LIMIT_MS * (1 + this.#timeouts)), signal);
  }

  /**
   * Joins without partitions, so the last ones must have stopped. Rejects with a `ProtocolRefusal`, with BROKER_ERROR if a
   * person must change something, and with BROKER_UNREACHABLE if another try may succeed.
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
          // The session timeout is known only after the first attempt.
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

  /** Changes the topics with the next heartbeat. */
  subscribe(topics: readonly string[]): void {
    this.#topics = topics;
    this.#beatNow();
  }

  /** Sends heartbeats more often while this member waits for partitions. */
  hurry(isWaiting: boolean): void {
    this.#hurriesSinceMs = isWaiting ? performance.now() : null;
    if (isWaiting) this.#beatNow();
  }

  /** Releases the revoked partitions other than these. They must be stopped and committed. */
  keepOnly(inUse: Iterable<Grant>): void {
    if (this.#member?.grants.keepOnly(inUse) === true) this.#beatNow();
  }

  /**
   * Gives up all partitions, which must be stopped and committed. Never rejects.
   *
   * @param forGood - false lets the partitions of a static member wait for its successor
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

  /** The coordinator belonged to a cluster that was replaced. */
  forget(): void {
    this.#lose('the cluster was replaced');
  }

  /** A release waits for the commits before it, so a commit that is repeated has only partitions that are still held. */
  hasOwnedSince(identity: GenerationIdentity): boolean {
    return this.#member?.identities.has(identity) === true;
  }

  mayRepeat(errorCode: number, identity: GenerationIdentity): boolean {
    if (errorCode !== codes.STALE_MEMBER_EPOCH || !this.hasOwnedSince(identity)) return false;
    // The response with the new epoch may have been lost.
    if (identity === this.generation) this.#beatNow();
    return true;
  }

  /** A heartbeat tells what that means for this member. */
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

  /** Whether the event loop may be blocked for so long that other requests before the next heartbeat would cost the lease. */
  get #isShortOfTime(): boolean {
    return this.state === 'connected' && this.#leaseAgeMs > this.#leaseMs / MIN_HEARTBEATS;
  }

  #enter(result: Response): void {
    const member: MemberState = {
      name: 'member',
      identity: this.#identityWith(result.response.memberEpoch),
      identities: new WeakSet(),
      grants: new Grants(),
      ending: new AbortController(),
      wakeup: new Wakeup(),
      intervalMs: result.response.heartbeatIntervalMs,
      settledMs: result.sentAt.ms,
    };
    this.#state = member;
    this.#accept(member, result, null);
    void this.#beat(member);
  }

  /** The heartbeats of a member. The next one follows whatever became of the last. */
  async #beat(member: MemberState): Promise<void> {
    const { logger } = this.#context;
    const { signal } = member.ending;
    /** The first heartbeat since the last accepted one that was sent with nothing left to release. */
    let releasedMs: number | null = null;
    for (let retries = 0; ;) {
      if (retries === 0) await this.#untilNextBeat(member);
      else await delay(Math.min(backoff(retries - 1, RETRY_BACKOFF), this.#pauseMs(member)), signal);
      if (this.#state !== member) return;
      if (!member.grants.mustRelease) releasedMs ??= performance.now();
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
        this.#lose(`${REMOVED}: ${error.message}`);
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
    const hasChanged = assignment !== null && member.grants.accept(assignment);
    member.settledMs = member.grants.mustRelease ? (releasedMs ?? member.settledMs) : sentAt.ms;
    this.#extendLease(member, sentAt);
    this.#timeout.confirmedBy(broker, heartbeatIntervalMs);
    if (this.#timeout.isDue) this.#beatNow();
    this.#report.connected(this.#memberId, this.#timeout.ms);
    if (hasChanged) this.#options.onAssignment();
  }

  /**
   * The coordinator removes a member that it has not heard from for the session timeout, and one that has not released a
   * revoked partition within the rebalance timeout, whatever its heartbeats.
   */
  #extendLease({ settledMs }: MemberState, sentAt: Moment): void {
    const releaseByMs = settledMs + rebalanceTimeoutOf(this.#context.config);
    this.lease.extend(sentAt, Math.min(this.#timeout.ms, releaseByMs - sentAt.ms));
  }

  /**
   * The interval counts from when the last heartbeat was sent, because a blocked event loop may have delayed its response. If
   * the next one is overdue, it waits for no timer: even the shortest may fire only after the next block.
   */
  async #untilNextBeat(member: MemberState): Promise<void> {
    const dueInMs = this.#intervalMs(member) - this.#leaseAgeMs;
    if (dueInMs <= 0) member.wakeup.wake();
    await member.wakeup.wait(member.ending.signal, Math.min(dueInMs, this.#pauseMs(member)));
  }

  #intervalMs({ intervalMs }: MemberState): number {
    return Math.min(intervalMs, this.#leaseMs / MIN_HEARTBEATS);
  }

  /** The owners of the awaited partitions hear of this member within one interval. After that, the pauses grow. */
  #pauseMs(member: MemberState): number {
    const waitedMs = performance.now() - (this.#hurriesSinceMs ?? -Infinity);
    const hurriedMs = Math.max(HURRIED_PAUSE_MS, (waitedMs - this.noticeMs) / 4);
    return Math.min(this.#intervalMs(member), hurriedMs);
  }

  #beatNow(): void {
    this.#member?.wakeup.wake();
  }

  /** @param member - null to join */
  async #heartbeat(member: MemberState | null): Promise<Response> {
    const deadline = this.deadline(member?.ending.signal);
    const request = (): KafkaRequest<ConsumerGroupHeartbeatResult> => {
      if (member === null) {
        this.#state = { name: 'unknown' };
        return this.#request({ memberEpoch: JOIN_EPOCH, owned: [] });
      }
      return this.#request({ memberEpoch: member.identity.generationId, owned: member.grants.owned });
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
      // A connection that is refused says nothing about how slow the coordinator is.
      if (!deadline.signal.aborted && deadline.leftMs < deadline.limitMs / 2) this.#timeouts += 1;
      throw error;
    }
  }

  /** Returns the epoch to leave with. */
  #beginToLeave({ forGood }: { readonly forGood: boolean }): number {
    const isStatic = this.#context.config['group.instance.id'] !== undefined;
    const epoch = isStatic && !forGood ? STATIC_LEAVE_EPOCH : LEAVE_EPOCH;
    this.#state = { name: 'leaving', epoch };
    return epoch;
  }

  /** Rejects unless the coordinator has taken note, or has said that it does not know this member. */
  async #sendLeave(memberEpoch: number, signal: AbortSignal): Promise<void> {
    // A topic or an assignor that the coordinator refuses would fail the leave, too.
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
    if (member.grants.mustRelease && performance.now() >= member.settledMs + rebalanceMs)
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

/** Of the same form as those that coordinators make for classic members, so that tools show whose it is. */
function newMemberId(config: Context['config']): string {
  const name = config['group.instance.id'] ?? config['client.id'];
  return `${Array.from(name).slice(0, MAX_NAME_CHARS).join('')}-${randomUUID()}`;
}

/** Repeats a request for a while, as long as its error is temporary. Returns the last response. */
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
