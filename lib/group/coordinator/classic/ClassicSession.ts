import type { Cluster } from '../../../cluster/Cluster';
import { nullIfRefused } from '../../../cluster/coordinatorErrors';
import { Deadline } from '../../../common/Deadline';
import type { MonotonicMs } from '../../../common/delay';
import type { ConnectorError } from '../../../common/errors';
import { thisMoment, type Moment, type SessionState } from '../../../common/lease';
import { SessionLease } from '../../../common/SessionLease';
import { untilAnyAborted, withGracePeriod } from '../../../common/signals';
import { Wakeup } from '../../../common/Wakeup';
import { isCooperative } from '../../../config/configTable';
import type { Context } from '../../../config/Context';
import { describeGroupRequest, type DescribedGroup } from '../../../kafka/protocol/describeGroups';
import {
  heartbeatRequest,
  leaveGroupRequest,
  type GenerationIdentity,
  type MemberIdentity,
} from '../../../kafka/protocol/groupRequests';
import type { KafkaRequest } from '../../../kafka/protocol/wire';
import type { CommittingMember } from '../../../offsets/KafkaOffsetStore';
import { MemberIds } from './MemberIds';
import { MemberRequests, type MemberResponse } from './MemberRequests';
import { isRemoval, reactionTo, type MemberRequest, type Reaction } from './reactions';
import { classicRebalanceTimeoutOf } from '../shared/rebalanceTimeout';
import { SessionReport, whyExpired, whyRemoved } from '../shared/SessionReport';

/** The timeout for a LeaveGroup request, including retries. */
const LEAVE_LIMIT_MS = 3_000;
/**
 * How long a JoinGroup waits for a heartbeat that is in flight on the same connection. Cancelling the heartbeat instead
 * would close the connection.
 */
const LAST_HEARTBEAT_MS = 1_000;
/** The backoff after a heartbeat that got no response. */
const HEARTBEAT_RETRY_MS = 500;
/**
 * The initial heartbeat interval while this member expects the second round of a cooperative rebalance.
 *
 * The interval is short because members learn of that round from heartbeat responses. Until all of them have learned of
 * it, nobody consumes the partitions that are changing owners. An even shorter interval would flood the coordinator
 * while it is busy with the offset commits and look-ups for those partitions.
 */
const HURRIED_PAUSE_MS = 60;
/**
 * In old Kafka releases, a heartbeat during a rebalance renews the session only in some group states. A rejoining
 * member therefore checks the state with DescribeGroups. It starts doing so when this fraction of the session timeout
 * has passed without a confirmed renewal.
 */
const CONFIRM_AFTER = 1 / 4;

export interface ClassicSessionOptions {
  readonly cluster: Cluster;
  /** Called when the coordinator has started a rebalance, so this member must join the next generation. */
  readonly onRebalance: () => void;
  /**
   * Called when this member has lost its partitions, so other members may own them by now.
   *
   * @param isRejoining - true if this member has already sent a JoinGroup, and is waiting for its new assignment
   */
  readonly onLost: (isRejoining: boolean) => void;
  /** Called when another process has joined with the same `group.instance.id`. */
  readonly onFenced: (error: ConnectorError) => void;
}

/**
 * This member's progress through one generation. The phases occur in this order.
 *
 * - `syncing`: the member is waiting for its assignment.
 * - `stable`: the member has its assignment.
 * - `over`: the coordinator has announced the next rebalance.
 * - `rejoining`: the member is joining the next generation, and still consumes its partitions.
 */
type Phase = 'syncing' | 'stable' | 'over' | 'rejoining';

/** A generation of the group that this member belongs to. */
interface Generation {
  readonly identity: GenerationIdentity;
  /**
   * Stops the heartbeats when aborted. The next generation reuses this controller if the member keeps its partitions
   * while it rejoins.
   */
  readonly ending: AbortController;
  /** Wakes the heartbeat loop before its interval has passed. */
  readonly wakeup: Wakeup;
  phase: Phase;
  /**
   * True if this member may be consuming partitions, either from this generation's assignment or kept from the previous
   * one.
   */
  isOwner: boolean;
  /**
   * The time at which `hurry()` shortened the heartbeat interval, or null if it has not done so in this generation. The
   * interval is shortened when the member expects the second round of a cooperative rebalance.
   */
  hurriesSinceMs: MonotonicMs | null;
}

/**
 * Manages this member's session with the coordinator of a classic group: the member id, the generation, the heartbeats
 * and the lease. The lease is the period during which the member is guaranteed to still own its partitions.
 *
 * A generation begins with `enter`. It ends when the member leaves, is removed, or rejoins without partitions. A member
 * that rejoins with partitions stays in the old generation until the new one begins, so its lease is not interrupted.
 */
export class ClassicSession implements CommittingMember {
  /**
   * The id of the last generation that this member joined, or -1 if there is none, or if the member has lost its
   * session since.
   */
  lastGenerationId = -1;
  /**
   * Tracks how long the session is guaranteed to stay alive. Responses to Heartbeat and SyncGroup extend the lease,
   * counting from when the request was sent. That errs on the safe side, because the coordinator counts from the
   * request's arrival.
   */
  readonly lease = new SessionLease({
    over: () => this.#leaseIsOver(),
    clockJumped: () => void this.#heartbeat(),
  });
  readonly #context: Context;
  readonly #options: ClassicSessionOptions;
  readonly #requests: MemberRequests;
  readonly #ids = new MemberIds();
  #generation: Generation | null = null;
  /**
   * The generations through which this member has kept its partitions without a break, including the current one. The
   * set is emptied when the member loses its partitions, or rejoins without any.
   */
  #unbroken = new WeakSet<GenerationIdentity>();
  /** The send time of the latest request whose response showed that no rebalance was in progress. */
  #settledAt: Moment = thisMoment();
  readonly #report: SessionReport;
  readonly #closed = new AbortController();

  constructor(context: Context, options: ClassicSessionOptions) {
    this.#context = context;
    this.#options = options;
    this.#report = new SessionReport(context.events);
    this.#requests = new MemberRequests(context, {
      cluster: options.cluster,
      memberId: () => this.#ids.current,
      formerId: () => this.#ids.former,
      onFenced: (error) => {
        this.#end();
        options.onFenced(error);
      },
    });
  }

  /** The state of the session. Null before the first assignment, and after the member has left or lost its session. */
  get state(): SessionState | null {
    return this.#report.state;
  }

  /** The session timeout that applies now. It can be shorter than the default of `session.timeout.ms`. */
  get timeoutMs(): number {
    return this.#requests.sessionTimeout.ms;
  }

  /** The session timeout to send in the next JoinGroup. */
  get requestedTimeoutMs(): number {
    return this.#requests.sessionTimeout.requestedMs;
  }

  get generation(): GenerationIdentity | null {
    return this.#generation?.identity ?? null;
  }

  /** The group, member id and instance id to send in the next JoinGroup. */
  get identity(): MemberIdentity {
    const { config } = this.#context;
    return {
      group: config['group.id'],
      memberId: this.#ids.current,
      instanceId: config['group.instance.id'] ?? null,
    };
  }

  /** Stores the member id from a JoinGroup response. This is done even if the response has an error or arrives late. */
  identify(memberId: string): void {
    this.#ids.set(memberId);
  }

  /** Sends a request to the coordinator; see `MemberRequests`. */
  request<R extends { readonly errorCode: number }>(
    name: MemberRequest,
    request: () => KafkaRequest<R>,
    deadline: Deadline,
  ): Promise<MemberResponse<R>> {
    return this.#requests.send(name, request, deadline);
  }

  /**
   * Sends DescribeGroups for this group. Resolves with null if the coordinator does not support or allow the request.
   */
  describe(deadline: Deadline, isUrgent = false): Promise<MemberResponse<DescribedGroup> | null> {
    const request = describeGroupRequest(this.#context.config['group.id']);
    return this.#requests.send('DescribeGroups', () => request, deadline, isUrgent).catch(nullIfRefused);
  }

  /**
   * Prepares for a JoinGroup, and must be called before each one. Ends the current generation, unless the member keeps
   * partitions during the join.
   */
  async beginJoin(hasPartitions: boolean): Promise<void> {
    if (hasPartitions && this.#generation !== null) this.#generation.phase = 'rejoining';
    else await this.#exit();
  }

  /**
   * Handles a JoinGroup or SyncGroup response. If the coordinator has removed this member from the group, the member
   * gives up its partitions. If the coordinator does not know the member id, the id is cleared.
   */
  joinAnswered(reaction: Reaction): void {
    if (reaction === 'join as a new member') this.#ids.drop();
    if (reaction === 'use the former id') this.#ids.restoreFormer();
    if (isRemoval(reaction) && this.#generation?.isOwner === true) this.#removed();
  }

  /** Enters a new generation after a successful JoinGroup, and starts sending its heartbeats. */
  enter(identity: GenerationIdentity): void {
    const last = this.#generation;
    const isOwner = last?.phase === 'rejoining';
    if (isOwner) last.wakeup.wake();
    else this.#end();
    const generation: Generation = {
      identity,
      // Keep the old AbortController if the member keeps its partitions. Aborting would cancel any heartbeat in flight,
      // and cancelling a request closes its connection.
      ending: isOwner ? last.ending : new AbortController(),
      wakeup: new Wakeup(),
      phase: 'syncing',
      isOwner,
      hurriesSinceMs: null,
    };
    this.#generation = generation;
    this.#unbroken.add(identity);
    this.lastGenerationId = identity.generationId;
    if (!isOwner) this.#requests.prepareHeartbeats(this.#heartbeatDeadline(generation));
    void this.#beat(generation);
  }

  /**
   * Called after a successful SyncGroup. Marks the generation as stable, and records that the request has renewed the
   * session.
   *
   * @param sentAt - when the SyncGroup request was sent
   */
  async assigned(sentAt: Moment): Promise<void> {
    const generation = this.#generation;
    if (generation === null) return;
    generation.phase = 'stable';
    generation.isOwner = true;
    this.#ids.assigned();
    const halfMs = this.timeoutMs / 2;
    // SyncGroup renews the session, but we count the timeout from when the request was sent. If the group leader was
    // slow, little of that time is left. With less than half left, send a heartbeat now to renew the session again.
    //
    // If the lease (our own timer for the session) is not running, do not start it with so little time left. It could
    // run out before the heartbeat is answered, and the member would rejoin for no reason.
    if (this.lease.isValid || performance.now() - sentAt.ms < halfMs) this.#extendLease(sentAt, true);
    else this.#recordSettled(sentAt);
    if (!this.lease.isValid || this.lease.validUntilMs - performance.now() < halfMs) await this.#heartbeat();
    if (this.#generation === generation) this.#connected();
  }

  /** Sends heartbeats more often for a while, to learn quickly if another member starts a second rebalance round. */
  hurry(): void {
    const generation = this.#generation;
    if (generation?.hurriesSinceMs !== null) return;
    generation.hurriesSinceMs = performance.now();
    generation.wakeup.wake();
  }

  hasOwnedSince(identity: GenerationIdentity): boolean {
    return this.#unbroken.has(identity);
  }

  mayRepeat(errorCode: number, identity: GenerationIdentity): boolean {
    if (!isCooperative(this.#context.config) || !this.hasOwnedSince(identity)) return false;
    const reaction = reactionTo('OffsetCommit', errorCode);
    // Retry a commit that was refused with REBALANCE_IN_PROGRESS. The refusal is brief: the coordinator refuses commits
    // only while it waits for the group leader's assignment, not while members are joining.
    if (reaction === 'rejoin') return true;
    const isReplaced = this.#generation?.identity !== identity || this.#generation.phase === 'rejoining';
    return reaction === 'rejoin without partitions' && isReplaced;
  }

  /** Handles the error code of a refused commit like the same error in a heartbeat response. */
  commitRefused(errorCode: number, identity: GenerationIdentity): void {
    const generation = this.#generation;
    if (generation?.identity !== identity) return;
    // A static member's commit can be refused for two reasons that look alike. Another process may have joined with the
    // same instance id. Or one of our own JoinGroup requests may have arrived late, and changed our member id. Send a
    // heartbeat to find out which.
    if (this.#isStatic) void this.#heartbeat();
    else this.#react(reactionTo('OffsetCommit', errorCode), generation);
  }

  /**
   * Leaves the group, so that other members get the partitions at once. A static member sends no LeaveGroup, so its
   * partitions stay reserved until its session times out. Never rejects.
   */
  async leave(): Promise<void> {
    await this.#exit();
    this.#report.left();
    if (this.#ids.current === '' || this.#isStatic) return;
    await this.#sendLeave(this.#ids.takeCurrent());
  }

  /**
   * Drops the session and the member id. Called when the brokers turn out to belong to a different Kafka cluster than
   * before.
   */
  forget(): void {
    this.#lose('the cluster was replaced');
    this.#ids.clear();
  }

  close(): void {
    this.#closed.abort();
    this.#requests.close();
  }

  get #isStatic(): boolean {
    return this.identity.instanceId !== null && this.#requests.supportsStaticMembers;
  }

  /**
   * Ends the current generation. If the coordinator has answered UNKNOWN_MEMBER_ID, also sends a LeaveGroup for the
   * rejected id. That answer may have been wrong, and the next rebalance would then wait in vain for the old id to
   * rejoin.
   */
  async #exit(): Promise<void> {
    this.#end();
    const refusedId = this.#ids.takeRefused();
    if (refusedId !== '') await this.#sendLeave(refusedId);
  }

  #end(): void {
    this.#generation?.ending.abort();
    this.#generation = null;
    this.#unbroken = new WeakSet();
    this.lease.end();
  }

  async #sendLeave(memberId: string): Promise<void> {
    try {
      const request = leaveGroupRequest({ ...this.identity, memberId });
      await this.request('LeaveGroup', () => request, new Deadline(LEAVE_LIMIT_MS));
    } catch (error) {
      this.#context.logger.info('the coordinator could not be told that this member leaves the group', {
        error,
      });
    }
  }

  /** Sends heartbeats until the generation ends, even after failures. */
  async #beat(generation: Generation): Promise<void> {
    const { signal } = generation.ending;
    const intervalMs = this.#context.config['heartbeat.interval.ms'];
    const enteredMs = performance.now();
    let pauseMs = intervalMs;
    for (;;) {
      const sinceMs = generation.hurriesSinceMs;
      await generation.wakeup.wait(signal, pauseMs);
      if (this.#generation !== generation) return;
      const startedMs = performance.now();
      // Skip the heartbeat if `hurry()` has woken this loop. `hurry()` is called right after the first round of a
      // cooperative rebalance, to shorten the interval so that we notice the second round quickly. A heartbeat at this
      // very moment would come too early to notice it.
      const hasResponse = generation.hurriesSinceMs !== sinceMs || (await this.#heartbeat());
      // If the heartbeat took a whole interval, the application may be blocking the event loop repeatedly. Send the
      // next heartbeat without waiting for a timer, because the event loop could be blocked again before the timer
      // fires.
      if (performance.now() - startedMs >= intervalMs) generation.wakeup.wake();
      const { phase, hurriesSinceMs } = generation;
      const waitedMs =
        phase === 'stable' && hurriesSinceMs !== null ? performance.now() - hurriesSinceMs : Infinity;
      // Count the heartbeat intervals from the start of the generation, which is the same moment for all members. All
      // members then notice the next rebalance at about the same time. That shortens the rebalance, which has to wait
      // for the last member to notice.
      pauseMs = Math.min(
        Math.ceil(intervalMs - ((performance.now() - enteredMs) % intervalMs)),
        hasResponse ? Math.max(HURRIED_PAUSE_MS, waitedMs / 2) : HEARTBEAT_RETRY_MS,
      );
    }
  }

  /**
   * Returns the deadline for one heartbeat: a third of the session timeout, which leaves time to retry if a response is
   * lost.
   */
  #heartbeatDeadline({ ending }: Generation): Deadline {
    return new Deadline(this.timeoutMs / 3, ending.signal);
  }

  /** Sends one heartbeat and handles its response. Resolves with false if the request failed. */
  async #heartbeat(): Promise<boolean> {
    const generation = this.#generation;
    if (generation === null) return true;
    const { config, logger } = this.#context;
    const deadline = this.#heartbeatDeadline(generation);
    try {
      const collectedAt = await this.#seenCollecting(generation, deadline);
      let sentIn = generation.phase;
      const request = (): ReturnType<typeof heartbeatRequest> => {
        sentIn = generation.phase;
        return heartbeatRequest(generation.identity);
      };
      const send = (signal: AbortSignal): Promise<MemberResponse<{ errorCode: number }>> =>
        this.#requests.send('Heartbeat', request, deadline.restarted(signal), true);
      const { outcome, sentAt } = await (isCooperative(config)
        ? send(deadline.signal)
        : withGracePeriod(deadline.signal, LAST_HEARTBEAT_MS, (late) =>
            untilAnyAborted([late, this.#closed.signal], send),
          ));
      if (this.#generation !== generation) return true;
      const isJoining = generation.isOwner && (sentIn === 'syncing' || generation.phase === 'rejoining');
      if (outcome === 'accept') this.#extendLease(sentAt, !isJoining);
      if (outcome === 'rejoin') {
        const renewedAt = !isJoining || this.#requests.renewsInEveryRebalance ? sentAt : collectedAt;
        if (renewedAt !== null) this.#extendLease(renewedAt, false);
      }
      if ((outcome === 'accept' || outcome === 'rejoin') && generation.isOwner && this.lease.isValid)
        this.#connected();
      // Ignore REBALANCE_IN_PROGRESS if the heartbeat was sent before the assignment arrived. In old Kafka releases,
      // the error can then refer to the rebalance that is just finishing, and not to a new one.
      if (outcome !== 'rejoin' || sentIn !== 'syncing') this.#react(outcome, generation);
      return true;
    } catch (error) {
      if (this.#generation !== generation) return true;
      logger.debug('a heartbeat has failed', { error });
      this.#report.suspended(this.#ids.current);
      return false;
    }
  }

  /**
   * Finds out whether a rejoining member's session is being renewed. Returns a time from which the session timeout can
   * safely be counted. Returns null if a renewal cannot be proven, or if no check is needed.
   *
   * In old Kafka releases, a heartbeat renews the session in the group state PreparingRebalance, but not in
   * CompletingRebalance. The heartbeat's response is the same in both. So this method asks for the state with
   * DescribeGroups. If it is PreparingRebalance, a renewal is certain to follow: either our next heartbeat arrives in
   * that state, or the coordinator renews the session itself when the state ends. The method then returns the send time
   * of DescribeGroups.
   *
   * Known limit before Kafka 3.2: if the group leader crashes while it computes the assignment, the group stays in
   * CompletingRebalance. The other cooperative members then cannot prove a renewal, and may lose their partitions.
   */
  async #seenCollecting({ phase }: Generation, deadline: Deadline): Promise<Moment | null> {
    const leftMs = this.lease.validUntilMs - performance.now();
    const isDue = leftMs < this.timeoutMs * (1 - CONFIRM_AFTER);
    if (phase !== 'rejoining' || !isDue || this.#requests.renewsInEveryRebalance) return null;
    const described = await this.describe(deadline, true);
    return described?.response.state === 'PreparingRebalance' ? described.sentAt : null;
  }

  /**
   * Extends the lease: the period during which this member is guaranteed to stay in the group. The lease ends at the
   * earlier of these deadlines:
   *
   * - `sentAt` plus the session timeout.
   * - The time when the group was last seen stable, plus the rebalance timeout. Heartbeats during a rebalance do not
   *   postpone this deadline.
   */
  #extendLease(sentAt: Moment, isSettled: boolean): void {
    const { config } = this.#context;
    const sessionMs = this.timeoutMs;
    const rebalanceMs = this.#requests.supportsRebalanceTimeout
      ? classicRebalanceTimeoutOf(config)
      : sessionMs;
    if (isSettled) this.#recordSettled(sentAt);
    const validMs = Math.min(sessionMs, this.#settledAt.ms + rebalanceMs - sentAt.ms);
    // A very late response can yield an end time that has already passed, or that is earlier than the lease's current
    // end. Leave the lease unchanged in both cases, unless its end stems from a longer session timeout than this one.
    const [nowMs, untilMs] = [performance.now(), sentAt.ms + validMs];
    const isTooLong = this.lease.validUntilMs > nowMs + sessionMs;
    if (untilMs > nowMs && (untilMs >= this.lease.validUntilMs || isTooLong))
      this.lease.extend(sentAt, validMs);
  }

  /**
   * Acts on the coordinator's response to a heartbeat or commit. Errors are ignored in two cases:
   *
   * - The request belongs to an earlier generation.
   * - The member has no partitions, and is still waiting for its assignment. The SyncGroup response will report the
   *   same error.
   */
  #react(reaction: Reaction, generation: Generation): void {
    if (this.#generation !== generation || !generation.isOwner) return;
    if (reaction === 'rejoin' && generation.phase === 'stable') {
      generation.phase = 'over';
      this.#options.onRebalance();
    }
    // Ignore ILLEGAL_GENERATION while this member is rejoining. The error only says that a new generation has begun,
    // and this member may be part of that generation. If the member was left out, its session will time out.
    if (reaction === 'rejoin without partitions' && generation.phase === 'rejoining') return;
    if (reaction === 'join as a new member') this.#ids.refused(this.#isStatic);
    if (isRemoval(reaction)) this.#removed();
  }

  #removed(): void {
    this.#lose(whyRemoved(this.lease, this.timeoutMs));
  }

  /**
   * Records that the group was stable when a request was sent. The time only moves forward, because heartbeats and
   * joins may use separate connections, so their responses can arrive out of order.
   */
  #recordSettled(sentAt: Moment): void {
    if (sentAt.ms > this.#settledAt.ms) this.#settledAt = sentAt;
  }

  #leaseIsOver(): void {
    const syncing = this.#generation?.phase === 'syncing' ? this.#generation : null;
    this.#lose(whyExpired(this.lease, 'session.timeout.ms', this.timeoutMs), syncing !== null);
    // The session timed out while this member was waiting for its SyncGroup response. Its old partitions are lost, but
    // it may still belong to the generation that it has just joined. So enter that generation again, to restart the
    // heartbeats. If the coordinator has in fact removed the member, the SyncGroup response will say so.
    if (syncing !== null) this.enter({ ...syncing.identity });
  }

  #lose(why: string, isSyncing = false): void {
    this.lastGenerationId = -1;
    if (this.#generation === null) return;
    const { phase } = this.#generation;
    this.#end();
    this.#report.lost(this.#ids.current, why);
    this.#options.onLost(isSyncing || phase === 'rejoining');
  }

  #connected(): void {
    this.#report.connected(this.#ids.current, this.timeoutMs);
  }
}
