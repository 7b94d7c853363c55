import { performance } from 'node:perf_hooks';

import { Cluster } from '../../cluster/Cluster';
import { ConnectorError } from '../../common/errors';
import type { RebalanceTrigger } from '../../common/events';
import type { SessionState } from '../../common/lease';
import { keyOf, without } from '../../common/partitionNames';
import type { OwnedPartition, TopicPartition } from '../../common/types';
import { isCooperative } from '../../config/configTable';
import type { Context } from '../../config/Context';
import type { Consumption } from '../../consumption/Consumption';
import type { OffsetStore } from '../../offsets/OffsetStore';
import type { SessionOffsets } from '../../offsets/sessionOffsets';
import { isUnsupportedFilter } from '../../topicFilter/topicPattern';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import type { GroupMembership, GroupMembershipOptions } from '../GroupMembership';
import { Handover } from '../Handover';
import { RebalanceRuns } from '../RebalanceRuns';
import { AddedPartitions } from './AddedPartitions';
import type { GroupMember, Plan } from './GroupMember';
import { MemberSessions } from './MemberSessions';
import type { ClaimResult } from './PartitionOwnership';
import { PostponedMove } from './PostponedMove';

/** The pause if the conflicting owner node is already gone. */
const MIN_BACKOFF_MS = 20;

/** What a migration adds to the steps of a member. */
export interface ZookeeperMigration {
  /** See `GroupMemberOptions`. */
  beforeRegistering(session: ZookeeperSession): Promise<void>;
  /** Which store is valid. Called after each claim, and rejects if the partitions must not start. */
  storeAfterClaim(session: ZookeeperSession, offsets: SessionOffsets): Promise<OffsetStore>;
}

export interface ZKRebalanceListenerOptions extends GroupMembershipOptions {
  readonly migration?: ZookeeperMigration;
}

/**
 * Keeps the partitions of this member up to date with the group (Scala's ZKRebalancerListener).
 *
 * Watches, a new session and the periodic check trigger runs ({@link RebalanceRuns}). If the session is lost, the next
 * attempt opens a new one and registers again.
 */
export class ZKRebalanceListener implements GroupMembership {
  readonly #context: Context;
  readonly #consumption: Consumption;
  readonly #runs: RebalanceRuns;
  readonly #handover: Handover;
  readonly #cluster: Cluster;
  /** This member, over all its sessions. */
  readonly #sessions: MemberSessions;
  /** Finds partitions that must be read from their first message. */
  readonly #added: AddedPartitions;
  readonly #move: PostponedMove;
  readonly #isCooperative: boolean;
  readonly #migration: ZookeeperMigration | undefined;
  /** The inputs of the current assignment. */
  #inputs: string | null = null;
  /** Aborted, with the reason, when the current attempt has lost its session, its cluster or an owner node. */
  #claimEnds = new AbortController();

  constructor(context: Context, options: ZKRebalanceListenerOptions) {
    const { config } = context;
    const { consumerId, subscription, connect, openSession, migration } = options;
    this.#migration = migration;
    this.#consumption = options.consumption;
    this.#isCooperative = isCooperative(config);
    this.#runs = new RebalanceRuns(context, {
      rebalance: (trigger) => this.#rebalance(trigger),
      pauseFor: (ms) => this.#pauseFor(ms),
    });
    this.#context = this.#runs.context;
    this.#handover = new Handover(this.#runs, options);
    this.#cluster = new Cluster(context, {
      connect,
      onRecreated: (topic) => this.#sessions.current?.offsets.topicRecreated(topic),
      onReplaced: () => {
        this.#handover.forget();
        this.#sessionLost();
      },
    });
    this.#sessions = new MemberSessions(this.#context, {
      consumerId,
      subscription,
      cluster: this.#cluster,
      openSession,
      ownerNodesCreated: new Map(),
      beforeRegistering: migration && ((session) => migration.beforeRegistering(session)),
      onChange: {
        membersChanged: () => this.trigger('members-changed'),
        topicChanged: () => this.trigger('topic-changed'),
        conflictGone: () => this.#runs.retryNow(),
        ownerNodeLost: (at) => this.#ownerNodeLost(at),
        sessionLost: () => this.#sessionLost(),
      },
    });
    this.#move = new PostponedMove(config['rebalance.backoff.ms'] / 2, () => this.trigger('members-changed'));
    this.#added = new AddedPartitions(config, consumerId);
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

  get attempt(): Promise<void> {
    return this.#runs.attempt;
  }

  /** Opens a session, registers, and rebalances. */
  join(): Promise<void> {
    const register = async (): Promise<void> => {
      await this.#sessions.renew();
    };
    return this.#runs.join(register, this.#context.config['zookeeper.connection.timeout.ms']);
  }

  async findUnowned(): Promise<TopicPartition[]> {
    return (await this.#sessions.current?.unowned()) ?? [];
  }

  trigger(trigger: RebalanceTrigger): void {
    this.#runs.trigger(trigger);
  }

  request(trigger: RebalanceTrigger, isEnough?: () => boolean): Promise<ConnectorError | null> {
    return this.#runs.request(trigger, isEnough);
  }

  /** Stops, commits, releases, and ends the session. Takes a limited time and never rejects. */
  async close(): Promise<void> {
    const { config } = this.#context;
    this.#handover.beginShutdown();
    await this.#runs.close(() => this.#leave(), {
      limitMs:
        config['rebalance.drain.timeout.ms'] +
        config['offsets.channel.socket.timeout.ms'] +
        config['zookeeper.session.timeout.ms'],
      giveUp: () => void this.#sessions.close(),
    });
  }

  /**
   * One attempt. Each partition that moves goes through all steps in this order, so nobody reads it without its owner node.
   * In an eager member all partitions move.
   */
  async #rebalance(trigger: RebalanceTrigger): Promise<void> {
    const consumption = this.#consumption;
    const startedMs = performance.now();
    await this.#handover.endTurn(() => this.#releaseAll());
    const member = await this.#currentMember();
    if (!this.#handover.mayClaim) return;
    const { signal } = (this.#claimEnds = new AbortController());

    const before = await this.#planOrNull(member);
    const held = consumption.ownedPartitions();
    if (before !== null && (await this.#isUpToDate(member, before, held))) {
      this.#handover.finished({ trigger, startedMs, changed: false });
      return;
    }
    this.#move.cancel();
    this.#inputs = null;

    // 1. Stop the fetchers, let the application finish its current messages, and commit.
    // 2. Delete our owner nodes. From here on other members may claim the partitions.
    const { mine: staying = [], unread = [] } = (this.#isCooperative ? before : null) ?? {};
    const deleteOwnerNodes = (): Promise<void> =>
      member.ownership.release(
        (at) => consumption.claimed.get(at)?.commits.isAhead === true,
        [...consumption.ownedPartitions(), ...unread],
      );
    const leaving = this.#handover.allBut(staying);
    await this.#handover.revoke(leaving, { reason: 'rebalance', release: deleteOwnerNodes });

    // 3. Assign, from the current data in ZooKeeper: if partitions were released, that may have taken a while.
    const fresh = this.#isCooperative && leaving.size === 0 ? before : null;
    const plan = await this.#runs.step('assign', () => fresh ?? member.plan());

    // 4. Create our owner nodes: all or none, or in a cooperative member those that are free.
    const { tenures, conflict } = await this.#runs.step('claim', () => this.#claim(member, plan));

    // 5. Read the offsets, which nobody else can change now, and start the fetchers.
    const partitions = without(plan.mine, consumption.ownedPartitions()).filter((at) =>
      tenures.has(keyOf(at)),
    );
    const store = await this.#storeOf(member);
    const hasStarted = await this.#handover.assign({
      partitions,
      ...(!this.#isCooperative && { owners: plan.assignment }),
      tenures,
      store,
      cluster: this.#cluster,
      lease: member.session.lease,
      signal,
      findAdded: (offsets) => this.#added.among({ ...plan, mine: partitions }, offsets, member),
      release: deleteOwnerNodes,
    });
    if (!hasStarted) throw signal.reason;
    if (conflict !== null) throw conflict;
    // The group may have changed since step 1. Then the next run releases more.
    this.#inputs = consumption.isConsuming(plan.mine) ? plan.inputs : null;
    this.#handover.finished({ trigger, startedMs, changed: true });
  }

  async #claim({ ownership }: GroupMember, { mine, unread }: Plan): Promise<ClaimResult> {
    const assigned = [...mine, ...unread];
    if (this.#isCooperative) return ownership.claimFree(assigned);
    return { tenures: await ownership.claim(assigned), conflict: null };
  }

  /** If a migration has stopped the group, the turn ends next, and that releases the claim. */
  async #storeOf({ session, offsets }: GroupMember): Promise<OffsetStore> {
    return (await this.#migration?.storeAfterClaim(session, offsets)) ?? offsets.store;
  }

  async #releaseAll(): Promise<void> {
    await this.#sessions.current?.ownership.release();
  }

  /** Whether nothing has changed for this member's topics, and its owner nodes still exist. */
  async #isUpToDate(member: GroupMember, plan: Plan, held: readonly OwnedPartition[]): Promise<boolean> {
    return (
      !plan.wasMissing &&
      plan.inputs === this.#inputs &&
      this.#consumption.isConsuming(held) &&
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
    if (!this.#consumption.isConsuming(plan.mine)) return this.#move.postpone() && member.areAllOwned(plan);
    this.#move.cancel();
    return true;
  }

  /** The reverse of joining. Leaves nothing behind in ZooKeeper, and no handle in this process. */
  async #leave(): Promise<void> {
    this.#move.cancel();
    const release = (): Promise<void> => this.#releaseAll();
    const closing = this.#consumption.closeFetchSessions(this.#cluster);
    await this.#handover.revoke(this.#consumption.partitions, { reason: 'shutdown', release });
    await Promise.all([this.#sessions.close(), closing]);
    this.#cluster.close();
  }

  /** The current member. If its session is over, it joins again in a new one. */
  async #currentMember(): Promise<GroupMember> {
    const { current } = this.#sessions;
    if (current !== null) return current;
    this.#handover.abandon(); // drop a claim that was made after the loss of its session
    this.#inputs = null;
    return this.#sessions.renew();
  }

  /** Drops everything at once, without requests or commits. */
  #sessionLost(): void {
    this.#handover.abandon();
    this.#claimEnds.abort(
      new ConnectorError('SESSION_LOST', 'the session was lost before the offsets were read'),
    );
    this.trigger('session-lost');
  }

  /** Another member may own the partition by now. */
  #ownerNodeLost(at: TopicPartition): void {
    const text = `somebody else has deleted or changed the owner node of ${keyOf(at)}`;
    this.#context.logger.warn(`${text}, so this member stops the partition without a commit, and rebalances`);
    this.#consumption.abandon({ partitions: [at], why: 'its owner node was lost' });
    this.#claimEnds.abort(new ConnectorError('REBALANCE_FAILED', text, at));
    this.#inputs = null;
    this.trigger('members-changed');
  }

  /** The next attempt can start soon if the conflicting owner nodes are gone already. */
  async #pauseFor(ms: number): Promise<number> {
    try {
      const isFree = (await this.#sessions.current?.ownership.watchConflicts()) ?? false;
      return isFree ? MIN_BACKOFF_MS : ms;
    } catch (error) {
      this.#context.logger.debug('the conflicting owner nodes could not be watched', { error });
      return ms;
    }
  }
}
