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
import { MemberRequests, type MemberResponse } from './MemberRequests';
import { isRemoval, reactionTo, type MemberRequest, type Reaction } from './reactions';
import { rebalanceTimeoutOf } from '../shared/rebalanceTimeout';
import { REMOVED, SessionReport, whyExpired } from '../shared/SessionReport';

/** How long `leave` may take in total. */
const LEAVE_LIMIT_MS = 3_000;
/** How long a join waits for the last heartbeat on its connection. To cancel that would cost the connection. */
const LAST_HEARTBEAT_MS = 1_000;
/** The pause after a heartbeat that got no response. */
const HEARTBEAT_RETRY_MS = 500;
/** With fewer heartbeats per rebalance timeout, a whole rebalance could pass between two of them, so the lease would end. */
const MIN_HEARTBEATS = 3;
/**
 * Withheld partitions are unread until all members have heard of the second round. So the pauses start at this. With less,
 * the heartbeats of a whole group would compete with the commits and offset look-ups of the partitions that move.
 */
const HURRIED_PAUSE_MS = 60;
/** Older coordinators are asked for the state of the group only when this part of the lease has passed. */
const CONFIRM_AFTER = 1 / 4;

export interface GroupSessionOptions {
  readonly cluster: Cluster;
  /** The coordinator has started a rebalance: this member must join the next generation. */
  readonly onRebalance: () => void;
  /**
   * Other members may own the partitions by now.
   * @param isRejoining - whether this member has asked to join the next generation, and waits for its assignment
   */
  readonly onLost: (isRejoining: boolean) => void;
  /** Another process has taken the place of this static member. */
  readonly onFenced: (error: ConnectorError) => void;
}

/**
 * Where this member is in a generation. The phase only moves down this list.
 *
 * - `syncing`: it waits for its assignment.
 * - `stable`: it has its assignment.
 * - `over`: the next rebalance has been announced.
 * - `rejoining`: it has asked to join the next generation, and still reads its partitions.
 */
type Phase = 'syncing' | 'stable' | 'over' | 'rejoining';

/** A generation of the group that this member belongs to. */
interface Generation {
  readonly identity: GenerationIdentity;
  /** Cancels its heartbeats. Generations through which this member keeps its partitions share it. */
  readonly ending: AbortController;
  /** Ends the pause before the next one. */
  readonly wakeup: Wakeup;
  phase: Phase;
  /** Whether this member may be reading partitions: those of its assignment, or those that it has brought along. */
  isOwner: boolean;
  /** Since when a second round may begin; null if this member waits for none. */
  hurriesSinceMs: MonotonicMs | null;
}

/**
 * This member as the coordinator of its group knows it: its member id, its generation with the heartbeats, and the lease on its
 * partitions.
 *
 * It has a generation from `enter` until it is lost, or joins the next one. If it keeps partitions through that join, the old
 * generation lasts until the new one begins, and the lease spans both.
 */
export class GroupSession implements CommittingMember {
  /** The last generation that this member has joined; -1 if it has been removed since. */
  lastGenerationId = -1;
  /**
   * Extended by every response that accepts this member, counted from when the request was sent: the coordinator counts from when it
   * arrived, which is later.
   */
  readonly lease = new SessionLease({
    over: () => this.#leaseIsOver(),
    clockJumped: () => void this.#heartbeat(),
  });
  readonly #context: Context;
  readonly #options: GroupSessionOptions;
  readonly #requests: MemberRequests;
  /** Kept until the coordinator no longer knows it, also across generations and lost connections. */
  #memberId = '';
  /** An id that the coordinator has refused to know. */
  #refusedId = '';
  #generation: Generation | null = null;
  /** The current generation, and the earlier ones through which this member has kept its partitions. */
  #unbroken = new WeakSet<GenerationIdentity>();
  /** When the last request was sent whose response did not announce a rebalance. */
  #settledAt: Moment = thisMoment();
  readonly #report: SessionReport;
  readonly #closed = new AbortController();

  constructor(context: Context, options: GroupSessionOptions) {
    this.#context = context;
    this.#options = options;
    this.#report = new SessionReport(context.events);
    this.#requests = new MemberRequests(context, {
      cluster: options.cluster,
      memberId: () => this.#memberId,
      onFenced: (error) => {
        this.#end();
        options.onFenced(error);
      },
    });
  }

  /** Null before the first generation and after a loss. */
  get state(): SessionState | null {
    return this.#report.state;
  }

  get generation(): GenerationIdentity | null {
    return this.#generation?.identity ?? null;
  }

  /** This member, to join the next generation with. */
  get identity(): MemberIdentity {
    const { config } = this.#context;
    return {
      group: config['group.id'],
      memberId: this.#memberId,
      instanceId: config['group.instance.id'] ?? null,
    };
  }

  /** Called with the member id of every JoinGroup response, even if that is an error or came late. */
  identify(memberId: string): void {
    this.#memberId = memberId;
  }

  /** Sends a request to the coordinator; see `MemberRequests`. */
  request<R extends { readonly errorCode: number }>(
    name: MemberRequest,
    request: () => KafkaRequest<R>,
    deadline: Deadline,
  ): Promise<MemberResponse<R>> {
    return this.#requests.send(name, request, deadline);
  }

  /** Null if the coordinator does not describe groups. */
  describe(deadline: Deadline, isUrgent = false): Promise<MemberResponse<DescribedGroup> | null> {
    const request = describeGroupRequest(this.#context.config['group.id']);
    return this.#requests.send('DescribeGroups', () => request, deadline, isUrgent).catch(nullIfRefused);
  }

  /** Must precede each JoinGroup. */
  async beginJoin(hasPartitions: boolean): Promise<void> {
    if (hasPartitions && this.#generation !== null) this.#generation.phase = 'rejoining';
    else await this.#exit();
  }

  /** Follows the response to a JoinGroup or SyncGroup. */
  joinAnswered(reaction: Reaction): void {
    if (reaction === 'join as a new member') this.#memberId = '';
    if (isRemoval(reaction) && this.#generation?.isOwner === true) this.#lose(REMOVED);
  }

  /** This member belongs to the generation from now on: heartbeats keep it there. */
  enter(identity: GenerationIdentity): void {
    const last = this.#generation;
    const isOwner = last?.phase === 'rejoining';
    if (isOwner) last.wakeup.wake();
    else this.#end();
    const generation: Generation = {
      identity,
      // The last heartbeat may be on its way, and to cancel it would cost the connection.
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

  /** The coordinator has sent this member's assignment, in response to a request of that moment. */
  async assigned(sentAt: Moment): Promise<void> {
    const generation = this.#generation;
    if (generation === null) return;
    generation.phase = 'stable';
    generation.isOwner = true;
    this.#extendLease(sentAt, true);
    // The response came when the leader had assigned, which may have taken long. A heartbeat extends the lease.
    const { config } = this.#context;
    const fullMs = Math.min(config['session.timeout.ms'], rebalanceTimeoutOf(config));
    if (!this.lease.isValid || this.lease.validUntilMs - performance.now() < fullMs / 2)
      await this.#heartbeat();
    if (this.#generation === generation) this.#connected();
  }

  /** Sends heartbeats more often for a while, because another member may start a second round. */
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
    // The coordinator accepts commits while it collects the members. It refuses them only until the leader has assigned.
    if (reaction === 'rejoin') return true;
    const isReplaced = this.#generation?.identity !== identity || this.#generation.phase === 'rejoining';
    return reaction === 'rejoin without partitions' && isReplaced;
  }

  /** A commit was refused: that says as much about this member as the response to a heartbeat. */
  commitRefused(errorCode: number, identity: GenerationIdentity): void {
    const generation = this.#generation;
    if (generation?.identity !== identity) return;
    // The heartbeat tells whether another process has taken the place of this static member, or its own late join has.
    if (this.#isStatic) void this.#heartbeat();
    else this.#react(reactionTo('OffsetCommit', errorCode), generation);
  }

  /** Gives the partitions to the other members at once. A static member keeps them until its session ends. Never rejects. */
  async leave(): Promise<void> {
    await this.#exit();
    this.#report.left();
    if (this.#memberId === '' || this.#isStatic) return;
    const memberId = this.#memberId;
    this.#memberId = '';
    await this.#sendLeave(memberId);
  }

  /** The coordinator belonged to a cluster that was replaced. */
  forget(): void {
    this.#lose('the cluster was replaced');
    this.#memberId = this.#refusedId = '';
  }

  close(): void {
    this.#closed.abort();
    this.#requests.close();
  }

  get #isStatic(): boolean {
    return this.identity.instanceId !== null && this.#requests.supportsStaticMembers;
  }

  /**
   * Ends the generation. The coordinator may still know an id that it has refused, if it was wrong, and would wait for it in the
   * rebalance. So that id leaves the group first.
   */
  async #exit(): Promise<void> {
    this.#end();
    const refusedId = this.#refusedId;
    this.#refusedId = '';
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

  /** The next heartbeat follows whatever became of the last one. */
  async #beat(generation: Generation): Promise<void> {
    const { signal } = generation.ending;
    const { config } = this.#context;
    const intervalMs = Math.min(config['heartbeat.interval.ms'], rebalanceTimeoutOf(config) / MIN_HEARTBEATS);
    const enteredMs = performance.now();
    let pauseMs = intervalMs;
    for (;;) {
      const sinceMs = generation.hurriesSinceMs;
      await generation.wakeup.wait(signal, pauseMs);
      if (this.#generation !== generation) return;
      const startedMs = performance.now();
      // A hurry only shortens the pause: no member can have released its partitions yet.
      const hasResponse = generation.hurriesSinceMs !== sinceMs || (await this.#heartbeat());
      // If a blocked event loop has delayed the response, even the shortest timer may fire only after the next block.
      if (performance.now() - startedMs >= intervalMs) generation.wakeup.wake();
      const { phase, hurriesSinceMs } = generation;
      const waitedMs =
        phase === 'stable' && hurriesSinceMs !== null ? performance.now() - hurriesSinceMs : Infinity;
      // All members enter a generation at the same time, and a rebalance waits for the last. So they stay in step.
      pauseMs = Math.min(
        Math.ceil(intervalMs - ((performance.now() - enteredMs) % intervalMs)),
        hasResponse ? Math.max(HURRIED_PAUSE_MS, waitedMs / 2) : HEARTBEAT_RETRY_MS,
      );
    }
  }

  /** If a response is lost, there is time for more heartbeats before the session ends. */
  #heartbeatDeadline({ ending }: Generation): Deadline {
    return new Deadline(this.#context.config['session.timeout.ms'] / 3, ending.signal);
  }

  /** Resolves with whether there was a response. */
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
      // Before the assignment, older coordinators announce the rebalance that is just ending.
      if (outcome !== 'rejoin' || sentIn !== 'syncing') this.#react(outcome, generation);
      return true;
    } catch (error) {
      if (this.#generation !== generation) return true;
      logger.debug('a heartbeat has failed', { error });
      this.#report.suspended(this.#memberId);
      return false;
    }
  }

  /**
   * For older coordinators: a moment at which the group was still collecting its members; null if there is none, or no need
   * for one. After it, either the next heartbeat renews the session, or the end of the collection has done so.
   */
  async #seenCollecting({ phase }: Generation, deadline: Deadline): Promise<Moment | null> {
    const { config } = this.#context;
    const leftMs = this.lease.validUntilMs - performance.now();
    const isDue = leftMs < config['session.timeout.ms'] * (1 - CONFIRM_AFTER);
    if (phase !== 'rejoining' || !isDue || this.#requests.renewsInEveryRebalance) return null;
    const described = await this.describe(deadline, true);
    return described?.response.state === 'PreparingRebalance' ? described.sentAt : null;
  }

  /**
   * The coordinator removes a member that it has not heard from for the session timeout, and one that has not joined the next generation
   * within the rebalance timeout, whatever its heartbeats.
   */
  #extendLease(sentAt: Moment, isSettled: boolean): void {
    const { config } = this.#context;
    const sessionMs = config['session.timeout.ms'];
    const rebalanceMs = this.#requests.supportsRebalanceTimeout ? rebalanceTimeoutOf(config) : sessionMs;
    // Responses on two connections may overtake each other.
    if (isSettled && sentAt.ms > this.#settledAt.ms) this.#settledAt = sentAt;
    const validMs = Math.min(sessionMs, this.#settledAt.ms + rebalanceMs - sentAt.ms);
    // A response that took longer cannot extend the lease, but does not end the session either.
    const untilMs = sentAt.ms + validMs;
    if (untilMs > performance.now() && untilMs >= this.lease.validUntilMs) this.lease.extend(sentAt, validMs);
  }

  /** An error that belongs to an earlier generation says nothing about this one. Without partitions, SyncGroup reports them all. */
  #react(reaction: Reaction, generation: Generation): void {
    if (this.#generation !== generation || !generation.isOwner) return;
    if (reaction === 'rejoin' && generation.phase === 'stable') {
      generation.phase = 'over';
      this.#options.onRebalance();
    }
    // The new generation may be the one that this member is joining. If it is not, the lease runs out.
    if (reaction === 'rejoin without partitions' && generation.phase === 'rejoining') return;
    if (reaction === 'join as a new member') {
      this.#refusedId = this.#isStatic ? '' : this.#memberId;
      this.#memberId = '';
    }
    if (isRemoval(reaction)) this.#lose(REMOVED);
  }

  #leaseIsOver(): void {
    const { config } = this.#context;
    const sessionMs = config['session.timeout.ms'];
    const isSessionShorter =
      !this.#requests.supportsRebalanceTimeout || sessionMs <= rebalanceTimeoutOf(config);
    const setting = isSessionShorter ? 'session.timeout.ms' : 'max.poll.interval.ms';
    const syncing = this.#generation?.phase === 'syncing' ? this.#generation : null;
    this.#lose(whyExpired(this.lease, setting, config[setting]), syncing !== null);
    // The lease was for the partitions of the last generation. SyncGroup tells whether this member is still in the new one.
    if (syncing !== null) this.enter({ ...syncing.identity });
  }

  #lose(why: string, isSyncing = false): void {
    this.lastGenerationId = -1;
    if (this.#generation === null) return;
    const { phase } = this.#generation;
    this.#end();
    this.#report.lost(this.#memberId, why);
    this.#options.onLost(isSyncing || phase === 'rejoining');
  }

  #connected(): void {
    this.#report.connected(this.#memberId, this.#context.config['session.timeout.ms']);
  }
}
