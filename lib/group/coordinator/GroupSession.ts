import type { Cluster } from '../../cluster/Cluster';
import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import { thisMoment, type Moment, type SessionState } from '../../common/lease';
import { SessionLease } from '../../common/SessionLease';
import type { Context } from '../../config/Context';
import {
  heartbeatRequest,
  leaveGroupRequest,
  type GenerationIdentity,
  type MemberIdentity,
} from '../../kafka/protocol/groupRequests';
import type { KafkaRequest } from '../../kafka/protocol/wire';
import type { CommittingMember } from '../../offsets/KafkaOffsetStore';
import { MemberRequests, type MemberResponse } from './MemberRequests';
import { reactionTo, type MemberRequest, type Reaction } from './reactions';
import { rebalanceTimeoutOf } from './rebalanceTimeout';

/** How long `leave` may take in total. */
const LEAVE_LIMIT_MS = 3_000;
/** The pause after a heartbeat that got no response. */
const HEARTBEAT_RETRY_MS = 500;
/** With fewer heartbeats per rebalance timeout, a whole rebalance could pass between two of them, so the lease would end. */
const MIN_HEARTBEATS = 3;

export interface GroupSessionOptions {
  readonly cluster: Cluster;
  /** The coordinator has started a rebalance: this member must join the next generation. */
  readonly onRebalance: () => void;
  /** Other members may own the partitions by now. */
  readonly onLost: () => void;
  /** Another process has taken the place of this static member. */
  readonly onFenced: (error: ConnectorError) => void;
}

/** A generation of the group that this member belongs to. */
interface Generation {
  readonly identity: GenerationIdentity;
  /** Ends its heartbeats. */
  readonly ending: AbortController;
  /** Whether the coordinator has sent this member's assignment. Until then SyncGroup reports all errors. */
  isAssigned: boolean;
  /** Whether the next rebalance has been announced. */
  isOver: boolean;
}

/**
 * This member as the coordinator of its group knows it: its member id, its generation with the heartbeats, and the lease on its
 * partitions.
 *
 * It has a generation from `enter` until `exit` (to join the next one) or until it is lost.
 */
export class GroupSession implements CommittingMember {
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
  /** When the last request was sent whose response did not announce a rebalance. */
  #settledAt: Moment = thisMoment();
  /** The member id of the last `session:connected`; null after `session:suspended` and `session:lost`. */
  #announcedId: string | null = null;
  #state: Extract<SessionState, 'connected' | 'suspended'> | null = null;

  constructor(context: Context, options: GroupSessionOptions) {
    this.#context = context;
    this.#options = options;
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
    return this.#state;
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
    limits: { readonly limitMs: number; readonly signal: AbortSignal },
  ): Promise<MemberResponse<R>> {
    return this.#requests.send(name, request, limits);
  }

  /**
   * Must precede a join: ends the generation. The coordinator may still know an id that it has refused, if it was wrong, and would wait
   * for it in the rebalance. So that id leaves the group first.
   */
  async exit(): Promise<void> {
    this.#end();
    const refusedId = this.#refusedId;
    this.#refusedId = '';
    if (refusedId !== '') await this.#sendLeave(refusedId);
  }

  /** This member belongs to the generation from now on: heartbeats keep it there. */
  enter(identity: GenerationIdentity): void {
    this.#end();
    const generation = { identity, ending: new AbortController(), isAssigned: false, isOver: false };
    this.#generation = generation;
    void this.#beat(generation);
  }

  /** The coordinator has sent this member's assignment, in response to a request of that moment. */
  async assigned(sentAt: Moment): Promise<void> {
    const generation = this.#generation;
    if (generation === null) return;
    generation.isAssigned = true;
    this.#extendLease(sentAt, true);
    // The response came when the leader had assigned, which may have taken long. A heartbeat extends the lease.
    if (!this.lease.isValid) await this.#heartbeat();
    if (this.#generation === generation) this.#connected();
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
    await this.exit();
    this.#state = null;
    this.#announcedId = null;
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
    this.#requests.close();
  }

  get #isStatic(): boolean {
    return this.identity.instanceId !== null && this.#requests.supportsStaticMembers;
  }

  #end(): void {
    this.#generation?.ending.abort();
    this.#generation = null;
    this.lease.end();
  }

  async #sendLeave(memberId: string): Promise<void> {
    try {
      await this.request('LeaveGroup', () => leaveGroupRequest({ ...this.identity, memberId }), {
        limitMs: LEAVE_LIMIT_MS,
        signal: new AbortController().signal,
      });
    } catch (error) {
      this.#context.logger.info('the coordinator could not be told that this member leaves the group', {
        error,
      });
    }
  }

  /** The next heartbeat follows whatever became of the last one. */
  async #beat({ ending: { signal } }: Generation): Promise<void> {
    const { config } = this.#context;
    const intervalMs = Math.min(config['heartbeat.interval.ms'], rebalanceTimeoutOf(config) / MIN_HEARTBEATS);
    let pauseMs = intervalMs;
    for (;;) {
      await delay(pauseMs, signal);
      if (signal.aborted) return;
      const hasResponse = await this.#heartbeat();
      pauseMs = hasResponse ? intervalMs : Math.min(HEARTBEAT_RETRY_MS, intervalMs);
    }
  }

  /** Resolves with whether there was a response. */
  async #heartbeat(): Promise<boolean> {
    const generation = this.#generation;
    if (generation === null) return true;
    const { config, logger } = this.#context;
    try {
      const { outcome, sentAt } = await this.request(
        'Heartbeat',
        () => heartbeatRequest(generation.identity),
        // If a response is lost, there is time for more heartbeats before the session ends.
        { limitMs: config['session.timeout.ms'] / 3, signal: generation.ending.signal },
      );
      if (this.#generation !== generation) return true;
      if (outcome === 'accept' || outcome === 'rejoin') {
        this.#extendLease(sentAt, outcome === 'accept');
        if (generation.isAssigned && this.lease.isValid) this.#connected();
      }
      this.#react(outcome, generation);
      return true;
    } catch (error) {
      if (this.#generation !== generation) return true;
      logger.debug('a heartbeat has failed', { error });
      this.#suspended();
      return false;
    }
  }

  /**
   * The coordinator removes a member that it has not heard from for the session timeout, and one that has not joined the next generation
   * within the rebalance timeout, whatever its heartbeats.
   */
  #extendLease(sentAt: Moment, isSettled: boolean): void {
    const { config } = this.#context;
    const sessionMs = config['session.timeout.ms'];
    const rebalanceMs = this.#requests.supportsRebalanceTimeout ? rebalanceTimeoutOf(config) : sessionMs;
    if (isSettled) this.#settledAt = sentAt;
    const validMs = Math.min(sessionMs, this.#settledAt.ms + rebalanceMs - sentAt.ms);
    // A response that took longer cannot extend the lease, but does not end the session either.
    if (sentAt.ms + validMs > performance.now()) this.lease.extend(sentAt, validMs);
  }

  /** An error that belongs to an earlier generation says nothing about this one. */
  #react(reaction: Reaction, generation: Generation): void {
    if (this.#generation !== generation || !generation.isAssigned) return;
    if (reaction === 'rejoin' && !generation.isOver) {
      generation.isOver = true;
      this.#options.onRebalance();
    }
    if (reaction === 'join as a new member') {
      this.#refusedId = this.#isStatic ? '' : this.#memberId;
      this.#memberId = '';
    }
    if (reaction === 'join as a new member' || reaction === 'rejoin without partitions') {
      this.#lose('the coordinator has removed this member from the group');
    }
  }

  #leaseIsOver(): void {
    const { config } = this.#context;
    const sessionMs = config['session.timeout.ms'];
    const isSessionShorter =
      !this.#requests.supportsRebalanceTimeout || sessionMs <= rebalanceTimeoutOf(config);
    const setting = isSessionShorter ? 'session.timeout.ms' : 'max.poll.interval.ms';
    const limit = `${setting} (${config[setting]})`;
    // While the event loop is blocked, no heartbeat can be sent.
    const isBlocked = this.lease.blockedMs(config[setting] / 2) > 0;
    this.#lose(
      isBlocked
        ? `the event loop of this process was blocked, so no heartbeat was sent within ${limit}: divide long synchronous work, or increase that setting`
        : `the coordinator has not confirmed this member within ${limit}, or it did not join a rebalance within max.poll.interval.ms`,
    );
  }

  #lose(why: string): void {
    if (this.#generation === null) return;
    this.#end();
    this.#state = null;
    this.#announcedId = null;
    const error = new ConnectorError('SESSION_LOST', `${why}. Other members may own its partitions`);
    this.#context.events.emit('session:lost', { sessionId: this.#memberId, error });
    this.#options.onLost();
  }

  #connected(): void {
    const { config, events } = this.#context;
    this.#state = 'connected';
    if (this.#announcedId === this.#memberId) return;
    this.#announcedId = this.#memberId;
    events.emit('session:connected', {
      sessionId: this.#memberId,
      timeoutMs: config['session.timeout.ms'],
    });
  }

  #suspended(): void {
    if (this.#state !== 'connected') return;
    this.#state = 'suspended';
    this.#announcedId = null;
    this.#context.events.emit('session:suspended', { sessionId: this.#memberId });
  }
}
