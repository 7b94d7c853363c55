import { assertServed } from '../../cluster/assertServed';
import type { Cluster } from '../../cluster/Cluster';
import type { OpenSession } from '../../cluster/openSessionWith';
import { ConnectorError } from '../../common/errors';
import { groupBy } from '../../common/groupBy';
import { inParallel } from '../../common/inParallel';
import type { SessionState } from '../../common/lease';
import type { TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import { sessionOffsets, type SessionOffsets } from '../../offsets/sessionOffsets';
import { parseConnectString } from '../../zookeeper/connectString';
import { BROKER_TOPICS_PATH, GroupPaths, KRAFT_MOVE_PATH } from '../../zookeeper/paths';
import type { ZookeeperSession } from '../../zookeeper/ZookeeperSession';
import { byTopic, oncePerList, type Assignment, type TopicToAssign } from '../Assignor';
import { consumerOfThread } from '../consumerId';
import { excludedTopics, GroupSubscriptions, isInternalTopic } from '../GroupSubscriptions';
import type { OldPartitions } from '../OldPartitions';
import type { OwnSubscription } from '../OwnSubscription';
import { type Subscription, warnOfAbsentTopics, warnOfEmptyFilter } from '../subscription';
import { assignorOf, refusedByOldMembers, THREAD_ROUND_ROBIN } from './assignors';
import { ConsumerRegistry, type RegisteredMember } from './ConsumerRegistry';
import { PartitionOwnership, type AssignedPartition } from './PartitionOwnership';
import { tooManyOwnerNodes } from './tooManyOwnerNodes';

/** Callbacks of a member. */
export interface GroupMemberEvents {
  membersChanged(): void;
  topicChanged(): void;
  /** A conflicting owner node is gone. */
  conflictGone(): void;
  /** The owner node of a cooperative member was deleted or changed by somebody else. */
  ownerNodeLost(at: TopicPartition): void;
  /** The session has been opened (`connected`), or its state has changed. */
  stateChanged(state: SessionState, session: ZookeeperSession): void;
}

export interface GroupMemberOptions {
  readonly consumerId: string;
  readonly subscription: OwnSubscription;
  readonly cluster: Cluster;
  readonly oldPartitions: OldPartitions;
  readonly openSession: OpenSession;
  /** How many owner nodes this member has created in all its sessions, by topic. */
  readonly ownerNodesCreated: Map<string, number>;
  readonly onChange: GroupMemberEvents;
  /** Called in each session. If it rejects, the member does not register. */
  readonly beforeRegistering: (session: ZookeeperSession) => Promise<void>;
}

/** The assignment that results from one reading of ZooKeeper. */
export interface Plan {
  /** The partitions of this member, ordered by topic and partition. */
  readonly mine: readonly AssignedPartition[];
  /** Partitions of internal topics that this member claims, because the others expect that, but does not consume. */
  readonly unread: readonly AssignedPartition[];
  /** The whole assignment, for the topics that were read, without those internal ones. */
  readonly assignment: Assignment;
  /** The input of the assignment. */
  readonly topics: readonly TopicToAssign[];
  readonly members: ReadonlyMap<string, RegisteredMember>;
  /**
   * The partitions and threads of this member's topics as a string, to detect changes. The rest of the group matters
   * only if it changes `mine`: a member that restarts in a loop must not stop the readers of other topics.
   */
  readonly inputs: string;
  /**
   * This member's registration was missing, so it has registered again. The others have assigned its partitions without
   * it.
   */
  readonly wasMissing: boolean;
}

/**
 * This member of the group within one ZooKeeper session: what it reads and what it claims. A new session needs a new
 * instance.
 */
export class GroupMember {
  readonly session: ZookeeperSession;
  readonly cluster: Cluster;
  readonly ownership: PartitionOwnership;
  readonly offsets: SessionOffsets;
  /** As of the last plan. */
  absentTopics: readonly string[] = [];
  readonly #context: Context;
  readonly #options: GroupMemberOptions;
  readonly #paths: GroupPaths;
  readonly #registry: ConsumerRegistry;
  /** Topics that no filter selects. */
  readonly #excluded: readonly string[];
  #lastPlan: Pick<Plan, 'assignment' | 'members'> | null = null;
  #hasWarnedOfOwnerNodes = false;

  private constructor(
    context: Context,
    options: GroupMemberOptions,
    session: ZookeeperSession,
    paths: GroupPaths,
  ) {
    const { config, logger } = context;
    this.session = session;
    this.cluster = options.cluster;
    this.ownership = new PartitionOwnership(session, paths, options.ownerNodesCreated, (at) =>
      options.onChange.ownerNodeLost(at),
    );
    this.offsets = sessionOffsets(context, session, this.cluster, (at) => this.ownership.assertOwned(at));
    this.#context = context;
    this.#options = options;
    this.#excluded = excludedTopics(config);
    this.#paths = paths;
    this.#registry = new ConsumerRegistry(session, paths, options.consumerId, logger);
  }

  /**
   * Opens a session and registers in it. The caller must close the session, which `stateChanged` reports, even if this
   * rejects.
   *
   * @param last - the previous session of this member, whose nodes may still exist
   */
  static async join(
    context: Context,
    options: GroupMemberOptions,
    last: ZookeeperSession | null,
  ): Promise<GroupMember> {
    const { config, logger, signal } = context;
    const { onChange } = options;
    const paths = new GroupPaths(config['group.id']);
    const onWatch = (path: string): void => {
      if (path === paths.ids) onChange.membersChanged();
      else if (path === KRAFT_MOVE_PATH) void options.cluster.watchForKraft();
      else if (path.startsWith(BROKER_TOPICS_PATH)) onChange.topicChanged();
      else if (path.startsWith(`${paths.owners}/`) && member.ownership.watchFired(path))
        onChange.conflictGone();
    };
    const onState = (state: SessionState): void => onChange.stateChanged(state, session);
    const session = await options.openSession({ logger, signal, onWatch, onState }, last);
    onChange.stateChanged('connected', session);
    const member = new GroupMember(context, options, session, paths);
    try {
      await member.cluster.useSession(session, signal);
      await member.cluster.watchForKraft();
      // A member that no broker accepts would only take partitions away from the others.
      await assertServed(member.cluster, context);
      await options.beforeRegistering(session);
      await member.#registry.register(options.subscription.current, signal);
    } catch (error) {
      session.end();
      throw error;
    }
    return member;
  }

  /** Reads members and partitions, sets watches for changes, and computes the assignment. */
  async plan(): Promise<Plan> {
    const { logger, signal } = this.#context;
    const { consumerId } = this.#options;
    const subscription = this.#options.subscription.current;
    await this.#registry.update(subscription);
    let members = await this.#registry.members();
    const wasMissing = !members.has(consumerId);
    if (wasMissing) {
      await this.#registry.register(subscription, signal);
      members = await this.#registry.members();
    }
    const group = new GroupSubscriptions(members, this.#excluded, signal);
    const selected = await this.#topicsToAssign(group, subscription);
    const named = subscription.pattern === 'static' ? [...subscription.subscription.keys()] : null;
    await this.#options.oldPartitions.record({ topics: named ?? selected, named: named ?? [] }, signal);
    const partitions = await this.#partitionsOf(selected);
    if (named !== null) {
      this.absentTopics = named.filter((topic) => partitions.get(topic)?.length === 0);
      warnOfAbsentTopics(logger, this.absentTopics);
    }
    const topics = await group.assignmentInput(partitions);
    const own = topicsOf(consumerId, topics);
    if (subscription.pattern !== 'static' && own.length === 0) warnOfEmptyFilter(logger, subscription);
    const assignment = this.#assign(topics);
    this.#lastPlan = { assignment, members };
    const mine: AssignedPartition[] = [];
    const unread: AssignedPartition[] = [];
    const consumed: Assignment = new Map([...assignment].filter(([topic]) => !this.#isUnread(topic, group)));
    for (const [topic, owners] of assignment) {
      const list = consumed.has(topic) ? mine : unread;
      for (const [partition, thread] of owners) {
        if (consumerOfThread(thread) === consumerId) list.push({ topic, partition, threadId: thread });
      }
    }
    this.#warnOfOwnerNodes([...mine, ...unread]);
    return {
      mine,
      unread,
      assignment: consumed,
      topics,
      members,
      inputs: comparable(own),
      wasMissing,
    };
  }

  /** Whether each partition of this member's topics has an owner node, whoever it names. */
  async areAllOwned({ topics }: Plan): Promise<boolean> {
    const results = await inParallel(
      topicsOf(this.#options.consumerId, topics),
      async ({ topic, partitions }) => {
        const claimed = new Set(await this.session.children(this.#paths.ownersOf(topic)));
        return partitions.every((partition) => claimed.has(String(partition)));
      },
    );
    return results.every(Boolean);
  }

  /** The partitions that the last plan gives to others, but that no live member has claimed. One request per shared topic. */
  async unowned(): Promise<TopicPartition[]> {
    if (this.#lastPlan === null) return [];
    const { assignment, members } = this.#lastPlan;
    const lists = await inParallel(assignment, async ([topic, threads]) => {
      const owners = Array.from(threads, ([partition, thread]) => ({
        partition,
        id: consumerOfThread(thread),
      }));
      const others = owners.filter(({ id }) => id !== this.#options.consumerId);
      if (others.length === 0) return [];
      const claimed = new Set(await this.session.children(this.#paths.ownersOf(topic)));
      return others
        .filter(({ partition, id }) => !claimed.has(String(partition)) || members.get(id)?.isLive === false)
        .map(({ partition }) => ({ topic, partition }));
    });
    return lists.flat();
  }

  /**
   * With `range` each topic is assigned independently, so only this member's topics matter. With `roundrobin` all
   * topics of the group do.
   */
  async #topicsToAssign(group: GroupSubscriptions, subscription: Subscription): Promise<Set<string>> {
    const { config, signal } = this.#context;
    const { consumerId } = this.#options;
    const own = { ...subscription, path: `the subscription of ${consumerId}` };
    const subscriptions =
      assignorOf(config).name === 'range'
        ? new GroupSubscriptions(new Map([[consumerId, own]]), this.#excluded, signal)
        : group;
    return subscriptions.topics(subscriptions.hasFilters ? await this.cluster.topics(signal) : []);
  }

  /**
   * Older members do not know all internal topics, so the assignment has to include the others. If a member subscribes to
   * one by name, it gets only a share of it, and the rest must be read, too.
   */
  #isUnread(topic: string, group: GroupSubscriptions): boolean {
    const isExcluding = this.#context.config['exclude.internal.topics'];
    return isExcluding && isInternalTopic(topic, this.cluster.metadata) && !group.isNamed(topic);
  }

  /** A topic that the brokers refuse to describe is left out, so that it does not block the others. */
  async #partitionsOf(topics: Iterable<string>): Promise<Map<string, readonly number[]>> {
    const { logger, signal } = this.#context;
    const partitions = new Map<string, readonly number[]>();
    for (const [topic, found] of await this.cluster.partitionsOf(topics, signal)) {
      if (!ConnectorError.is(found)) partitions.set(topic, found);
      else if (found.retriable) throw found;
      else logger.warn(`${found.message}. It is ignored until this is corrected`, { error: found });
    }
    return partitions;
  }

  #warnOfOwnerNodes(partitions: readonly TopicPartition[]): void {
    if (this.#hasWarnedOfOwnerNodes) return;
    const { config, logger } = this.#context;
    const { chroot } = parseConnectString(config['zookeeper.connect']);
    const warning = tooManyOwnerNodes(partitions, this.#paths, chroot);
    if (warning === null) return;
    this.#hasWarnedOfOwnerNodes = true;
    logger.warn(warning);
  }

  #assign(topics: readonly TopicToAssign[]): Assignment {
    const { config, logger } = this.#context;
    const assignor = assignorOf(config);
    const refusal = assignor === THREAD_ROUND_ROBIN['0.8'] ? refusedByOldMembers(topics) : null;
    if (refusal !== null) logger.warn(`JVM members before 0.10.2 cannot take part in this group: ${refusal}`);
    return assignor.assign(topics);
  }
}

function topicsOf(consumerId: string, topics: readonly TopicToAssign[]): TopicToAssign[] {
  const isAmong = oncePerList((subscribers) =>
    subscribers.some((thread) => consumerOfThread(thread) === consumerId),
  );
  return topics.filter(({ subscribers }) => isAmong(subscribers));
}

/** Topics with the same subscribers share one list of threads. It may be long, so it is written only once. */
function comparable(topics: readonly TopicToAssign[]): string {
  const byThreads = groupBy(topics.toSorted(byTopic), ({ subscribers }) => subscribers);
  const entries = Array.from(byThreads, ([subscribers, sharing]) => [
    subscribers,
    sharing.map(({ topic, partitions }) => [topic, partitions]),
  ]);
  return JSON.stringify(entries);
}
