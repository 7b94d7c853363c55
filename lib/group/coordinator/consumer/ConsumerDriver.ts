import { GroupCoordinator } from '../../../cluster/GroupCoordinator';
import { backoff } from '../../../common/backoff';
import type { RebalanceTrigger } from '../../../common/events';
import { keyOf, namesOf, without } from '../../../common/partitionNames';
import type { TopicPartition } from '../../../common/types';
import { Wakeup } from '../../../common/Wakeup';
import type { Context } from '../../../config/Context';
import { TOPIC_AUTHORIZATION_FAILED } from '../../../kafka/protocol/errorCodes';
import { KafkaOffsetStore } from '../../../offsets/KafkaOffsetStore';
import type { AttemptResult, Driver } from '../../Driver';
import { CoordinatorDriver, type CoordinatorParts } from '../shared/CoordinatorDriver';
import type { WantedTopics } from '../shared/MemberSubscription';
import { StreamAssignor } from '../shared/StreamAssignor';
import { ExpectedAssignment, describeGroup } from './ExpectedAssignment';
import { ConsumerSession, type SessionAssignment } from './ConsumerSession';
import type { PartitionAssignment } from './OwnedPartitions';
import { ProtocolRefusal } from './sendInOrder';
import { TopicNames } from './TopicNames';

/**
 * The backoff between metadata requests that look up the name of an assigned topic. The coordinator assigns by topic
 * id, and the other brokers may not know a new id yet.
 */
const NAME_BACKOFF = { firstMs: 100, maxMs: 1_000 };

/**
 * The driver for `group.protocol=consumer` (KIP-848). The coordinator assigns the partitions, and sends each member its
 * assignment in heartbeat responses. Members do not wait for each other, and only partitions that move are stopped.
 */
export class ConsumerDriver extends CoordinatorDriver {
  readonly isCooperative = true;
  protected readonly session: ConsumerSession;
  protected readonly store: KafkaOffsetStore;
  readonly #classicBecause: (why: string) => Driver;
  readonly #coordinator: GroupCoordinator;
  readonly #names: TopicNames;
  readonly #streamAssignor = new StreamAssignor(true);
  /**
   * The cached topics to subscribe to, or null if they must be evaluated again. They are cached so that releasing a
   * partition does not normally have to wait for a metadata request.
   */
  #wanted: Promise<WantedTopics> | null = null;
  /** The topics that this member sends to the coordinator as its subscription. */
  #topics: readonly string[] = [];
  /**
   * The assignment of each partition when this member started to consume it, by {@link keyOf}. A different object means
   * that the partition was assigned anew.
   */
  #claimed: ReadonlyMap<string, PartitionAssignment> = new Map();
  #expected: ExpectedAssignment | null = null;
  /**
   * The running rebalance attempt, or null if there is none. `news` wakes the attempt when something changes, and
   * `isRunWaiting` is true if another rebalance is queued behind it.
   */
  #attempt: { readonly news: Wakeup; isRunWaiting: boolean } | null = null;

  constructor(context: Context, parts: CoordinatorParts, classicBecause: (why: string) => Driver) {
    super(parts);
    const { config, logger } = context;
    const { cluster, handover } = parts;
    this.#classicBecause = classicBecause;
    this.#coordinator = new GroupCoordinator(cluster, config['group.id']);
    this.#names = new TopicNames(this.context, cluster);
    this.session = new ConsumerSession(
      { ...this.context, logger },
      {
        coordinator: this.#coordinator,
        onAssignment: () => {
          if (this.#expected?.target === null) this.#expected.dueMs = 0;
          this.#notify('members-changed');
        },
        onTopicRefused: () => {
          this.#wanted = null;
          this.#notify('topic-changed');
        },
        onLost: () => {
          handover.abandon();
          this.#notify('session-lost');
        },
        onFenced: parts.onFenced,
      },
    );
    this.store = new KafkaOffsetStore(context, {
      group: config['group.id'],
      cluster,
      isValid: () => this.session.lease.isValid,
      member: this.session,
    });
  }

  /**
   * Makes one rebalance attempt, and falls back to the classic protocol if the brokers refuse KIP-848. They can refuse
   * it at any join, not only at the first. A joining member has no partitions, so switching drivers is safe.
   */
  override async rebalance(trigger: RebalanceTrigger): Promise<AttemptResult> {
    try {
      return await super.rebalance(trigger);
    } catch (error) {
      if (!(error instanceof ProtocolRefusal)) throw error;
      await this.leave();
      const classic = this.#classicBecause(error.message);
      this.parts.replaceDriver(classic);
      return classic.rebalance(trigger);
    }
  }

  /**
   * Makes one rebalance attempt. The attempt lasts until this member has started all its assigned partitions and
   * expects no more.
   */
  protected async attempt(): Promise<AttemptResult> {
    const { handover, runs, streams } = this.parts;
    const startedMs = performance.now();
    this.#attempt = { news: new Wakeup(), isRunWaiting: false };
    const attempt = this.#attempt;
    let changed = false;
    try {
      for (let looks = 0; ;) {
        runs.throwIfClosing();
        // 1. Revoke all partitions if there is no session, or if the application reads none of its streams.
        const isSilent = streams.areAllSilent;
        if (isSilent || this.session.assignment === null)
          await handover.revoke(handover.allBut([]), { reason: 'rebalance' });
        let wanted = await (this.#wanted ??= this.#evaluate());
        if (isSilent) {
          // Leave the group, so that other members get the partitions until the application reads a stream again.
          await this.session.leave({ forGood: true });
          break;
        }

        // 2. Join the group, or update the subscription if this member has already joined. The session may have been
        // lost since step 1, while the application is still processing messages of its partitions. So revoke all
        // partitions again before joining, which waits for those messages.
        if (this.session.assignment === null) {
          await handover.revoke(handover.allBut([]), { reason: 'rebalance' });
          wanted = await runs.step('assign', () => this.#join(wanted));
          changed = true;
        } else await this.#subscribe(wanted);
        const { assignment } = this.session;
        if (assignment === null) continue;

        // 3. Release the partitions that are no longer assigned, and start the new ones.
        const unnamed = await this.#follow(assignment, wanted);

        // 4. Wait for the partitions of this member's target assignment that the coordinator has not handed over yet.
        const expected = await this.#stillExpected();
        if (this.#hasChangedSince(assignment)) continue;
        if (expected === null && unnamed.length === 0) break;
        const leftMs = (expected?.sinceMs ?? startedMs) + this.session.noticeMs - performance.now();
        if (this.#mayProceed(unnamed, leftMs <= 0)) {
          // If another rebalance is queued, end this attempt. The queued one continues to wait for the missing
          // partitions.
          if (attempt.isRunWaiting) return 'unfinished';
          runs.releaseCallers();
        }
        const pauseMs = Math.min(
          leftMs > 0 ? leftMs : Infinity,
          (expected?.dueMs ?? Infinity) - performance.now(),
          unnamed.length === 0 ? Infinity : backoff(looks++, NAME_BACKOFF),
        );
        await attempt.news.wait(this.context.signal, pauseMs);
      }
    } catch (error) {
      this.#wanted = null;
      throw error;
    } finally {
      this.#attempt = null;
    }
    return changed ? 'changed' : 'unchanged';
  }

  triggered(): void {
    this.#wanted = null;
    if (this.#attempt === null) return;
    this.#attempt.isRunWaiting = true;
    this.#attempt.news.wake();
  }

  /**
   * Drops the partitions of a recreated topic. The coordinator assigns by topic id, so it may already have given the
   * new topic's partitions to other members.
   */
  topicRecreated(topic: string): void {
    const { handover, cluster } = this.parts;
    const { id } = cluster.metadata.topic(topic).identity;
    const partitions = handover.owned.filter(
      (at) => at.topic === topic && this.#claimed.get(keyOf(at))?.topicId !== id,
    );
    if (partitions.length === 0) return;
    handover.abandon({ partitions, why: 'its topic was created again' });
    this.#expectPartitionsOf([topic]);
    this.#notify('topic-changed');
  }

  startOver(): void {
    this.#wanted = null;
    this.session.forget();
  }

  async leave(): Promise<void> {
    await this.session.leave({ forGood: false });
    this.#coordinator.close();
    this.store.close();
  }

  readonly #describe = (): ReturnType<typeof describeGroup> =>
    describeGroup(this.#coordinator, this.context.config['group.id'], this.session.deadline());

  #notify(trigger: RebalanceTrigger): void {
    if (this.#attempt === null) this.parts.runs.trigger(trigger);
    else this.#attempt.news.wake();
  }

  #hasChangedSince({ assigned }: SessionAssignment): boolean {
    return this.session.assignment?.assigned !== assigned || this.#wanted === null;
  }

  /**
   * Returns the topics to subscribe to. Topics without Describe permission are left out, because a single one would
   * make every heartbeat fail.
   */
  async #evaluate(): Promise<WantedTopics> {
    const { cluster, subscription } = this.parts;
    const wanted = await subscription.wanted();
    const topics = wanted.topics.filter((topic) => {
      const error = cluster.metadata.errorOf(topic);
      if (error?.context.brokerCode !== TOPIC_AUTHORIZATION_FAILED) return true;
      this.context.logger.warn(`${error.message}. This member does not read it until that is corrected`);
      return false;
    });
    return { ...wanted, topics };
  }

  /** Joins the group, and returns the topics that it actually subscribed to. */
  async #join(wanted: WantedTopics): Promise<WantedTopics> {
    // Connect to the offset store before joining. After the join, the committed offsets of the assigned partitions can
    // then be read without first waiting for a connection.
    this.store.prepare();
    if (this.parts.preexistingPartitions.isUnrecorded) {
      // A broker that is still starting reports that the cluster has no topics. If we recorded that, existing topics
      // would later look newly created. So send a request to the coordinator: by the time it responds, the topics are
      // loaded. Then list the topics again if the list was empty.
      await this.#describe();
      if (this.parts.cluster.metadata.topics.length === 0) wanted = await (this.#wanted = this.#evaluate());
    }
    await this.recordPreexistingPartitions(wanted);
    await this.session.join(wanted.topics);
    this.#topics = wanted.topics;
    this.#expected = null;
    this.#expectPartitionsOf(wanted.topics);
    return wanted;
  }

  async #subscribe(wanted: WantedTopics): Promise<void> {
    const before = new Set(this.#topics);
    if (wanted.topics.join() === this.#topics.join()) return;
    await this.recordPreexistingPartitions(wanted);
    this.#topics = wanted.topics;
    this.session.subscribe(wanted.topics);
    this.#expectPartitionsOf(wanted.topics.filter((topic) => !before.has(topic)));
  }

  /**
   * Records that this member expects to be assigned partitions of the `added` topics, besides any that it already
   * expects.
   */
  #expectPartitionsOf(added: readonly string[]): void {
    const subscribed = new Set(this.#topics);
    const topics = [...(this.#expected?.topics ?? []), ...added].filter((topic) => subscribed.has(topic));
    const sinceMs = added.length === 0 ? this.#expected?.sinceMs : undefined;
    this.#expected = topics.length === 0 ? null : new ExpectedAssignment(topics, sinceMs);
    this.session.hurry(this.#expected !== null);
  }

  /**
   * Releases and starts partitions to match the assignment. The assignment contains only topic ids, and a partition
   * cannot start until its topic's name is known. Returns the topic ids whose names are still unknown.
   */
  async #follow({ assigned, signal }: SessionAssignment, wanted: WantedTopics): Promise<string[]> {
    const { handover, cluster } = this.parts;
    const { named, unnamed } = this.#names.of(assigned, wanted.topics);
    const assignments = new Map(named.map(({ assignment, ...at }) => [keyOf(at), assignment]));
    const mine = this.#streamAssignor.assign(named, wanted);
    const staying = mine.filter((at) => this.#claimed.get(keyOf(at)) === assignments.get(keyOf(at)));
    const isUpToDate = staying.length === mine.length && handover.isReading(mine);
    if (!isUpToDate) await handover.revoke(handover.allBut(staying), { reason: 'rebalance' });
    // The revoked partitions are now stopped and committed, so the coordinator may give them to other members.
    if (!signal.aborted) this.session.keepOnly(assigned);
    if (!isUpToDate) {
      // Record which partitions exist now, so that partitions added later can be recognized as new. This member also
      // made such a record when it joined, but the brokers may not have known every topic at that time.
      await this.recordPreexistingPartitions(wanted);
      this.#claimed = assignments;
      const partitions = without(mine, handover.owned);
      await handover.assign({
        partitions,
        tokens: new Map(Array.from(assignments, ([key, { token }]) => [key, token])),
        store: this.store,
        cluster,
        lease: this.session.lease,
        signal,
      });
      // Check whether a topic was recreated while the offsets were being read.
      for (const topic of new Set(partitions.map((at) => at.topic))) this.topicRecreated(topic);
    }
    if (unnamed.length > 0 && (await this.#names.lookUp(unnamed, wanted.topics))) {
      // The brokers now list an assigned topic that was unknown before, so evaluate the subscription again.
      this.#wanted = null;
      this.#attempt?.news.wake();
    }
    return unnamed;
  }

  /**
   * Returns the assignment that this member is still waiting for, or null if it has received all partitions of its
   * target assignment (KIP-848).
   */
  async #stillExpected(): Promise<ExpectedAssignment | null> {
    const expected = this.#expected;
    const memberId = this.session.generation?.memberId;
    if (expected === null || memberId === undefined) return null;
    if (this.#missing(expected)?.length !== 0 && performance.now() >= expected.dueMs)
      await expected.update(this.#describe, memberId);
    if (this.#expected !== expected || this.#missing(expected)?.length !== 0) return this.#expected;
    this.session.hurry(false);
    return (this.#expected = null);
  }

  /**
   * Returns the partitions that this member is still waiting for: they are in its target assignment (KIP-848), but the
   * coordinator has not handed them over yet. Returns null if it is not known yet whether any are missing.
   */
  #missing({ target, isHidden, topics, sinceMs }: ExpectedAssignment): TopicPartition[] | null {
    if (isHidden) {
      const started = new Set(this.parts.handover.owned.map(({ topic }) => topic));
      const isOver = performance.now() - sinceMs >= this.session.noticeMs;
      return isOver || [...topics].every((topic) => started.has(topic)) ? [] : null;
    }
    const assigned = this.session.assignment?.assigned ?? [];
    const keys = new Set(assigned.map(({ topicId, partition }) => `${topicId}/${partition}`));
    return target && target.filter(({ topicId, partition }) => !keys.has(`${topicId}/${partition}`));
  }

  /**
   * Called while this member is still waiting for some of its partitions. Returns true if calls that wait for the
   * rebalance, such as `createMessageStreams`, may return already. The application can then read the partitions that
   * have arrived, instead of waiting until other members release the rest.
   *
   * @param isOverdue - true if the wait is taking too long. The method then logs the cause, and returns true.
   */
  #mayProceed(unnamed: readonly string[], isOverdue: boolean): boolean {
    const { logger } = this.context;
    const expected = this.#expected;
    const missing = expected === null ? [] : this.#missing(expected);
    if (!isOverdue) {
      const hasFirst = this.parts.handover.owned.some(({ topic }) => expected?.topics.has(topic) ?? true);
      return missing !== null && unnamed.length === 0 && hasFirst;
    }
    if (unnamed.length > 0) {
      logger.warn(
        `the coordinator has assigned partitions of the topics with the ids ${unnamed.join(', ')}, ` +
          'which the brokers do not list yet. Reading starts as soon as a broker lists them',
      );
    }
    if (missing === null) logger.warn('the coordinator has not computed the assignment of this member yet');
    else if (missing.length > 0) {
      logger.warn(
        `this member waits for ${namesOf(missing)}. Their last owners are still finishing their messages, or have crashed, and keep them until their sessions end`,
      );
    }
    return true;
  }
}
