import { delay } from '../../common/delay';
import { ConnectorError } from '../../common/errors';
import type { SessionState } from '../../common/lease';
import { keyOf, without } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { isCooperative } from '../../config/configTable';
import type { Context } from '../../config/Context';
import type { OffsetStore } from '../../offsets/OffsetStore';
import type { SessionOffsets } from '../../offsets/sessionOffsets';
import { isUnsupportedFilter } from '../../topicFilter/topicPattern';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { AttemptResult, Driver, DriverParts } from '../Driver';
import type { StoppedPartitions } from '../Handover';
import { NodeAges } from './NodeAges';
import type { GroupMember, Plan } from './GroupMember';
import { MemberSessions } from './MemberSessions';
import type { ClaimResult } from './PartitionOwnership';

/** The pause if the conflicting owner node is already gone. */
const MIN_BACKOFF_MS = 20;

/** Where the driver's owner adds to its steps. */
export interface ZookeeperHooks {
  /** See `GroupMemberOptions`. */
  readonly beforeRegistering: (session: ZookeeperSession) => Promise<void>;
  /** Which store is valid. Called after each claim, and rejects if the partitions must not start. */
  storeAfterClaim(session: ZookeeperSession, offsets: SessionOffsets): Promise<OffsetStore>;
}

/** What the steps of one attempt share. */
interface Attempt {
  readonly member: GroupMember;
  /** The plan whose partitions keep running during the rebalance. Null in an eager member, which stops all of them. */
  readonly kept: Plan | null;
  /** Aborted, with the reason, when the attempt has lost its session, its cluster or an owner node. */
  readonly signal: AbortSignal;
}

/**
 * The driver for groups in ZooKeeper (Scala's ZKRebalancerListener).
 *
 * Watches, a new session and the periodic check trigger runs. If the session is lost, the next
 * attempt opens a new one and registers again.
 */
export class ZKRebalanceListener implements Driver {
  readonly isCooperative: boolean;
  readonly connectLimitMs: number;
  readonly leaveLimitMs: number;
  readonly #context: Context;
  readonly #parts: DriverParts;
  /** This member, over all its sessions. */
  readonly #sessions: MemberSessions;
  readonly #ages: NodeAges;
  readonly #move: PostponedMove;
  readonly #hooks: ZookeeperHooks;
  /** The inputs of the current assignment. */
  #inputs: string | null = null;
  /** Aborts the signal of the current attempt. */
  #claimEnds = new AbortController();

  constructor({ config }: Context, parts: DriverParts, hooks: ZookeeperHooks) {
    const { consumerId, subscription, cluster, oldPartitions, openSession, runs, trigger } = parts;
    this.isCooperative = isCooperative(config);
    this.connectLimitMs = config['zookeeper.connection.timeout.ms'];
    this.leaveLimitMs = config['zookeeper.session.timeout.ms'];
    this.#context = runs.context;
    this.#parts = parts;
    this.#hooks = hooks;
    this.#sessions = new MemberSessions(this.#context, {
      consumerId,
      subscription,
      cluster,
      oldPartitions,
      openSession,
      ownerNodesCreated: new Map(),
      beforeRegistering: hooks.beforeRegistering,
      onChange: {
        membersChanged: () => trigger('members-changed'),
        topicChanged: () => trigger('topic-changed'),
        conflictGone: () => runs.retryNow(),
        ownerNodeLost: (at) => this.#ownerNodeLost(at),
        sessionLost: () => this.#dropClaim(),
      },
    });
    this.#move = new PostponedMove(config['rebalance.backoff.ms'] / 2, () => trigger('members-changed'));
    this.#ages = new NodeAges(this.#context, consumerId);
  }

  get sessionState(): SessionState | null {
    return this.#sessions.sessionState;
  }

  get lastHeartbeatMs(): number | null {
    return this.#sessions.lastHeartbeatMs;
  }

  get absentTopics(): readonly string[] {
    return this.#sessions.current?.absentTopics ?? [];
  }

  /** Opens a session, and registers. */
  async connect(): Promise<void> {
    await this.#sessions.renew();
  }

  async findUnowned(): Promise<TopicPartition[]> {
    return (await this.#sessions.current?.unowned()) ?? [];
  }

  /**
   * One attempt. Each partition that moves goes through all five steps in this order, so nobody reads it without its owner
   * node. In an eager member all partitions move.
   */
  async rebalance(): Promise<AttemptResult> {
    const attempt = await this.#begin();
    if (attempt === 'unchanged' || attempt === 'unfinished') return attempt;

    const stopped = await this.#stopFetchers(attempt);
    await this.#deleteOwnerNodes(attempt, stopped);
    const plan = await this.#assign(attempt, stopped);
    const claim = await this.#writeOwnerNodes(attempt, plan);
    await this.#startFetchers(attempt, plan, claim);

    // A cooperative member now reads the partitions that were free. The next attempt claims the others.
    if (claim.conflict !== null) throw claim.conflict;
    // The group may have changed since the first step. Then the next run releases more.
    this.#inputs = this.#parts.handover.isReading(plan.mine) ? plan.inputs : null;
    return 'changed';
  }

  /** The next attempt can start soon if the conflicting owner nodes are gone already. */
  async pauseFor(ms: number): Promise<number> {
    try {
      const isFree = (await this.#sessions.current?.ownership.watchConflicts()) ?? false;
      return isFree ? MIN_BACKOFF_MS : ms;
    } catch (error) {
      this.#context.logger.debug('the conflicting owner nodes could not be watched', { error });
      return ms;
    }
  }

  topicRecreated(topic: string): void {
    this.#sessions.current?.offsets.topicRecreated(topic);
  }

  startOver(): void {
    this.#ages.forget();
    this.#dropClaim();
  }

  async releaseAll(): Promise<void> {
    await this.#sessions.current?.ownership.release();
  }

  /** The end of the session leaves nothing behind in ZooKeeper. */
  leave(): Promise<void> {
    this.#move.cancel();
    return this.#sessions.close();
  }

  giveUp(): void {
    void this.#sessions.close();
  }

  /** Reads the group. Returns a result instead of an attempt if there is nothing to do. */
  async #begin(): Promise<Attempt | 'unchanged' | 'unfinished'> {
    const member = await this.#currentMember();
    if (!this.#parts.handover.mayClaim) return 'unfinished';
    const { signal } = (this.#claimEnds = new AbortController());

    const before = await this.#planOrNull(member);
    if (before !== null && (await this.#isUpToDate(member, before))) return 'unchanged';
    this.#move.cancel();
    this.#inputs = null;
    return { member, kept: this.isCooperative ? before : null, signal };
  }

  /** Step 1. Also lets the application finish its current messages, and commits. */
  #stopFetchers({ kept }: Attempt): Promise<StoppedPartitions> {
    const { handover } = this.#parts;
    return handover.stop(handover.allBut(kept?.mine ?? []), 'rebalance');
  }

  /** Step 2. From here on, other members may claim the partitions. */
  #deleteOwnerNodes(attempt: Attempt, stopped: StoppedPartitions): Promise<void> {
    return this.#parts.handover.release(stopped, () => this.#deleteUnusedNodes(attempt));
  }

  /** Step 3. Reads ZooKeeper again unless nothing had to stop, because the first two steps may have taken a while. */
  #assign({ member, kept }: Attempt, { partitions }: StoppedPartitions): Promise<Plan> {
    const fresh = partitions.size === 0 ? kept : null;
    return this.#parts.runs.step('assign', () => fresh ?? member.plan());
  }

  /** Step 4. An eager member creates all its nodes or none. A cooperative one creates those that are free. */
  #writeOwnerNodes({ member: { ownership } }: Attempt, { mine, unread }: Plan): Promise<ClaimResult> {
    const assigned = [...mine, ...unread];
    return this.#parts.runs.step('claim', async () => {
      if (this.isCooperative) return ownership.claimFree(assigned);
      return { tokens: await ownership.claim(assigned), conflict: null };
    });
  }

  /** Step 5. First reads the offsets, which no other member can change now. */
  async #startFetchers(attempt: Attempt, plan: Plan, { tokens }: ClaimResult): Promise<void> {
    const { handover, runs, cluster } = this.#parts;
    const { member, signal } = attempt;
    const partitions = without(plan.mine, handover.owned).filter((at) => tokens.has(keyOf(at)));
    const store = await this.#hooks.storeAfterClaim(member.session, member.offsets);
    const hasStarted = await handover
      .assign({
        partitions,
        ...(!this.isCooperative && { owners: plan.assignment }),
        tokens,
        store,
        cluster,
        lease: member.session.lease,
        signal,
        findEvidence: (missing) => this.#ages.evidenceFor(missing, plan, member),
      })
      .catch(async (error: unknown) => {
        await runs.try('release', () => this.#deleteUnusedNodes(attempt));
        throw error;
      });
    if (!hasStarted) throw signal.reason;
  }

  /** Deletes this member's owner nodes, except those of the partitions that it keeps. */
  #deleteUnusedNodes({ member, kept }: Attempt): Promise<void> {
    const { handover } = this.#parts;
    return member.ownership.release(handover.isAhead, [...handover.owned, ...(kept?.unread ?? [])]);
  }

  /** Whether nothing has changed for this member's topics, and its owner nodes still exist. */
  async #isUpToDate(member: GroupMember, plan: Plan): Promise<boolean> {
    const held = this.#parts.handover.owned;
    return (
      !plan.wasMissing &&
      plan.inputs === this.#inputs &&
      this.#parts.handover.isReading(held) &&
      (await this.#mayKeep(member, plan)) &&
      (await member.ownership.isIntact([...held, ...plan.unread]))
    );
  }

  /**
   * The plan, or null if this member cannot evaluate a topic filter of the group. Other members may be able to, and
   * then need the partitions that this member owns. So it releases all of them before the attempt fails. If a
   * registration is invalid for every member, the partitions are kept.
   */
  async #planOrNull(member: GroupMember): Promise<Plan | null> {
    try {
      return await member.plan();
    } catch (error) {
      if (isUnsupportedFilter(error)) return null;
      throw error;
    }
  }

  /** Whether the partitions are still those of the plan, or moving them can wait because all have an owner. */
  async #mayKeep(member: GroupMember, plan: Plan): Promise<boolean> {
    if (!this.#parts.handover.isReading(plan.mine)) return this.#move.postpone() && member.areAllOwned(plan);
    this.#move.cancel();
    return true;
  }

  /** The current member. If its session is over, it joins again in a new one. */
  async #currentMember(): Promise<GroupMember> {
    const { current } = this.#sessions;
    if (current !== null) return current;
    this.#parts.handover.abandon(); // drop a claim that was made after the loss of its session
    this.#inputs = null;
    return this.#sessions.renew();
  }

  /** Drops all partitions at once, without requests or commits. */
  #dropClaim(): void {
    this.#parts.handover.abandon();
    this.#claimEnds.abort(
      new ConnectorError('SESSION_LOST', 'the session was lost before the offsets were read'),
    );
    this.#parts.trigger('session-lost');
  }

  /** Another member may own the partition by now. */
  #ownerNodeLost(at: TopicPartition): void {
    const text = `somebody else has deleted or changed the owner node of ${keyOf(at)}`;
    this.#context.logger.warn(`${text}, so this member stops the partition without a commit, and rebalances`);
    this.#parts.handover.abandon({ partitions: [at], why: 'its owner node was lost' });
    this.#claimEnds.abort(new ConnectorError('REBALANCE_FAILED', text, at));
    this.#inputs = null;
    this.#parts.trigger('members-changed');
  }
}

/**
 * With `roundrobin`, a reader of other topics can shift the turn, and so this member's partitions. If that reader
 * restarts in a loop, following each shift would leave no time to read. So a shift counts only once it has lasted.
 */
class PostponedMove {
  readonly #waitMs: number;
  readonly #onDue: () => void;
  #state: 'none' | AbortController | 'due' = 'none';

  constructor(waitMs: number, onDue: () => void) {
    this.#waitMs = waitMs;
    this.#onDue = onDue;
  }

  /** Starts the wait, unless it has started. Returns false once it is over. */
  postpone(): boolean {
    if (this.#state === 'none') void this.#wait((this.#state = new AbortController()).signal);
    return this.#state !== 'due';
  }

  /** The shift is undone, or the member has followed it. */
  cancel(): void {
    if (typeof this.#state === 'object') this.#state.abort();
    this.#state = 'none';
  }

  async #wait(signal: AbortSignal): Promise<void> {
    await delay(this.#waitMs, signal);
    if (signal.aborted) return;
    this.#state = 'due';
    this.#onDue();
  }
}
