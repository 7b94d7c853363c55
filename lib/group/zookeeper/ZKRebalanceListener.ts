import { performance } from 'node:perf_hooks';

import type { RebalanceTrigger } from '../../common/events';
import type { SessionState } from '../../common/lease';
import type { TopicPartition } from '../../common/types';
import { commitBeforeRelease } from '../../consumption/commitBeforeRelease';
import { isUnsupportedFilter } from '../../topicFilter/topicPattern';
import type { GroupMembership, GroupMembershipOptions } from '../GroupMembership';
import { RebalanceRuns } from '../RebalanceRuns';
import { AddedPartitions } from './AddedPartitions';
import type { GroupMember, Plan } from './GroupMember';
import { MemberSessions } from './MemberSessions';
import { PostponedMove } from './PostponedMove';

/** The pause if the conflicting owner node is already gone. */
const MIN_BACKOFF_MS = 20;

/**
 * Keeps the partitions of this member up to date with the group (Scala's ZKRebalancerListener).
 *
 * Watches, a new session and the periodic check trigger runs ({@link RebalanceRuns}). If the session is lost, the next
 * attempt opens a new one and registers again.
 */
export class ZKRebalanceListener implements GroupMembership {
  readonly #options: GroupMembershipOptions;
  readonly #runs: RebalanceRuns;
  /** This member, over all its sessions. */
  readonly #sessions: MemberSessions;
  /** Finds partitions that must be read from their first message. */
  readonly #added: AddedPartitions;
  readonly #move: PostponedMove;
  /** The inputs of the current assignment. */
  #inputs: string | null = null;
  /** Ends the current attempt's wait for offsets that are stored in Kafka. */
  #ending = new AbortController();

  constructor(options: GroupMembershipOptions) {
    this.#options = options;
    const { config, consumerId, subscription, connect, openSession, events, callbacks, logger } = options;
    this.#runs = new RebalanceRuns({
      config,
      callbacks,
      events,
      logger,
      rebalance: (trigger) => this.#rebalance(trigger),
      pauseFor: (ms) => this.#pauseFor(ms),
    });
    this.#sessions = new MemberSessions({
      config,
      consumerId,
      subscription,
      connect: (broker, signal) =>
        connect(broker.registrationVersion === 2 ? { ...broker, kafka09: 'likely' } : broker, signal),
      openSession,
      logger: this.#runs.logger,
      events,
      signal: this.#runs.signal,
      ownersMade: new Map(),
      onChange: {
        membersChanged: () => this.trigger('members-changed'),
        topicChanged: () => this.trigger('topic-changed'),
        conflictGone: () => this.#runs.retryNow(),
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
    return this.#runs.join(register, this.#options.config['zookeeper.connection.timeout.ms']);
  }

  async findUnowned(): Promise<TopicPartition[]> {
    return (await this.#sessions.current?.unowned()) ?? [];
  }

  trigger(trigger: RebalanceTrigger): void {
    this.#runs.trigger(trigger);
  }

  /** Stops, commits, releases, and ends the session. Takes a limited time and never rejects. */
  async close(): Promise<void> {
    this.#ending.abort();
    const { consumption, config } = this.#options;
    consumption.beginShutdown();
    await this.#runs.close(() => this.#leave(), {
      limitMs:
        config['rebalance.drain.timeout.ms'] +
        config['offsets.channel.socket.timeout.ms'] +
        config['zookeeper.session.timeout.ms'],
      giveUp: () => void this.#sessions.close(),
    });
  }

  /**
   * One attempt: all steps in this order, or none.
   *
   * Why this order: positions are committed before the release, and the next owner reads them after its claim. So
   * nothing is lost or repeated, and nobody reads a partition without its owner node.
   */
  async #rebalance(trigger: RebalanceTrigger): Promise<void> {
    const { consumption, config, consumerId, callbacks } = this.#options;
    const startedMs = performance.now();
    const member = await this.#currentMember();
    const ending = (this.#ending = new AbortController());

    const before = await this.#lookAhead(member);
    const held = consumption.ownedPartitions();
    if (
      before !== null &&
      !before.wasMissing &&
      before.inputs === this.#inputs &&
      consumption.isConsuming(held) &&
      (await this.#mayKeep(member, before)) &&
      (await member.ownership.isIntact(held))
    ) {
      this.#runs.finished({ trigger, startedMs, mine: held, changed: false });
      return;
    }
    this.#move.cancel();

    // 1. Stop the fetchers, clear the queues, let the application process its current messages, and commit.
    await this.#runs.step('stop-fetchers', () => consumption.stop(consumption.partitions));
    if (config['auto.commit.enable']) await this.#runs.step('commit', () => this.#commit());
    this.#runs.throwIfClosing();
    await callbacks.beforeReleasingPartitions(consumption.ownedPartitions());

    // 2. Delete our owner nodes. From here on other members may claim the partitions.
    await consumption.release(consumption.partitions);
    await this.#runs.step('release', () => member.ownership.release((at) => consumption.isAhead(at)));

    // 3. Assign, from the current data in ZooKeeper: the previous steps may have taken a while.
    const plan = await this.#runs.step('assign', () => member.plan());

    // 4. Create our owner nodes: all, or none.
    const tenures = await this.#runs.step('claim', () => member.ownership.claim(plan.mine));

    // 5. Read the offsets, which nobody else can change now, and start the fetchers.
    try {
      const { cluster, offsets: store } = member;
      const offsets = await this.#runs.step('read-offsets', () => store.read(plan.mine, ending.signal));
      const added = await this.#added.among(plan, offsets, member);
      const { lease } = member.session;
      consumption.claim({ partitions: plan.mine, tenures, offsets, added, store, cluster, lease });
      this.#runs.throwIfClosing();
      await callbacks.beforeStartingFetchers(consumerId, plan.assignment);
      await this.#runs.step('start-fetchers', () => consumption.start());
    } catch (error) {
      await consumption.release(consumption.partitions);
      // What cannot be released now will be released by the next attempt, before it claims.
      await this.#runs.try('release', () => member.ownership.release((at) => consumption.isAhead(at)));
      throw error;
    }
    this.#inputs = plan.inputs;
    this.#runs.finished({ trigger, startedMs, mine: plan.mine, changed: true });
  }

  /**
   * The plan, or null if this member cannot evaluate a topic filter of the group. Other members may be able to, and
   * then need the partitions that this member owns. So it releases all of them before the attempt fails. If a
   * registration is invalid for every member, the partitions are kept.
   */
  async #lookAhead(member: GroupMember): Promise<Plan | null> {
    try {
      return await member.plan();
    } catch (error) {
      if (isUnsupportedFilter(error)) return null;
      throw error;
    }
  }

  /** Whether the partitions are still those of the plan, or moving them can wait because all have an owner. */
  async #mayKeep(member: GroupMember, plan: Plan): Promise<boolean> {
    if (!this.#options.consumption.isConsuming(plan.mine))
      return this.#move.postpone() && member.areAllOwned(plan);
    this.#move.cancel();
    return true;
  }

  /** The reverse of joining. Leaves nothing behind in ZooKeeper, and no handle in this process. */
  async #leave(): Promise<void> {
    const { consumption, config } = this.#options;
    this.#move.cancel();
    await this.#runs.try('stop-fetchers', () => consumption.stop(consumption.partitions));
    if (config['auto.commit.enable']) {
      await this.#runs.try('commit', () => commitBeforeRelease(consumption, config));
    }
    await consumption.release(consumption.partitions);
    await this.#runs.try('release', async () => this.#sessions.current?.ownership.release());
    await this.#sessions.close();
  }

  /**
   * If the group coordinator is unavailable, the rebalance continues: the next owner repeats what was not committed. If
   * ZooKeeper is unavailable, nothing can be released either, so the attempt fails.
   */
  async #commit(): Promise<void> {
    const { consumption, config } = this.#options;
    try {
      await commitBeforeRelease(consumption, config);
    } catch (error) {
      if (config['offsets.storage'] === 'zookeeper') throw error;
      this.#runs.logger.error('offsets could not be committed before the release', { error });
    }
  }

  /** The current member. If its session is over, it joins again in a new one. */
  async #currentMember(): Promise<GroupMember> {
    const { current } = this.#sessions;
    if (current !== null) return current;
    this.#options.consumption.abandon(); // drop a claim that was made after the loss of its session
    this.#inputs = null;
    return this.#sessions.renew();
  }

  /** Drops everything at once, without requests or commits. */
  #sessionLost(): void {
    this.#options.consumption.abandon();
    this.#ending.abort();
    this.trigger('session-lost');
  }

  /** The next attempt can start soon if the conflicting owner nodes are gone already. */
  async #pauseFor(ms: number): Promise<number> {
    try {
      const isFree = (await this.#sessions.current?.ownership.watchConflicts()) ?? false;
      return isFree ? MIN_BACKOFF_MS : ms;
    } catch (error) {
      this.#runs.logger.debug('the conflicting owner nodes could not be watched', { error });
      return ms;
    }
  }
}
