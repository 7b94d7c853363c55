import { groupBy } from '../../common/groupBy';
import { inParallel } from '../../common/inParallel';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import { isCommittedOffset } from '../../offsets/OffsetStore';
import type { StartEvidence } from '../../stream/partition/startOf';
import { GroupPaths } from '../../zookeeper/paths';
import type { Creation } from '../../zookeeper/sessionTypes';
import { oncePerList, type TopicToAssign } from '../Assignor';
import { consumerOfThread } from '../consumerId';
import type { ZookeeperMember, Plan } from './ZookeeperMember';

/** How far the clocks of producers are allowed to lag behind ZooKeeper's clock. */
const CLOCK_MARGIN_MS = 300_000;

/**
 * When members first registered in ZooKeeper as subscribers of a topic, as far as is known. `own` is this member's
 * earliest registration, and `first` is the earliest in the whole group.
 */
interface Readers {
  readonly own: Creation;
  readonly first: Creation;
}

/**
 * Finds out whether a partition was added after the group began to consume its topic. One instance serves all of a
 * member's ZooKeeper sessions.
 *
 * The group began to consume the topic when its oldest known subscriber registered, or when it first committed an
 * offset for the topic, whichever came first. Each of these events created a znode. A partition counts as added if its
 * own znode was created later, which the zxids show. In KRaft mode, partitions have no znodes. The caller then gets the
 * time of the event instead, to compare with the timestamps of the partition's messages.
 */
export class NodeAges {
  readonly #context: Context;
  readonly #consumerId: string;
  readonly #paths: GroupPaths;
  /** For each topic, when its earliest known subscribers registered in ZooKeeper. */
  #readers: ReadonlyMap<string, Readers> = new Map();

  constructor(context: Context, consumerId: string) {
    this.#context = context;
    this.#consumerId = consumerId;
    this.#paths = new GroupPaths(context.config['group.id']);
  }

  /**
   * Returns, for each partition, ZooKeeper's evidence of whether it was created after the group began to read its
   * topic. That decides where a partition without a committed offset starts. The map's keys come from {@link keyOf}.
   */
  async evidenceFor(
    partitions: readonly TopicPartition[],
    plan: Plan,
    member: ZookeeperMember,
  ): Promise<ReadonlyMap<string, StartEvidence>> {
    this.#noteReaders(plan);
    const evidence = new Map<string, StartEvidence>();
    if (partitions.length === 0) return evidence;
    const byTopic = groupBy(partitions, ({ topic }) => topic);
    const [createdBy, anyOffsets] = await Promise.all([
      member.cluster.partitionsCreatedBy(partitions),
      member.session.exists(this.#paths.offsets),
    ]);
    await inParallel(plan.topics, async (topic) => {
      const [asked, readers] = [byTopic.get(topic.topic), this.#readers.get(topic.topic)];
      if (asked === undefined || readers === undefined) return;
      const { own, first } = readers;
      const stored = await this.#firstCommit(topic, first, member);
      const since = earlierOf(first, stored ?? first);
      const hasCommitted = isBefore(stored, own) || isBefore(anyOffsets, own);
      // `readSinceMs` is the time at which the group began to read the topic. A partition that has a message from
      // before this time counts as old, and not as added later.
      //
      // A producer with a lagging clock could make an added partition look old. So if the time is that of the group's
      // first commit, move it back by a margin. If it is that of the first member's registration, leave it, because the
      // group may be new. With a margin, a partition created just before the group would count as added. A member that
      // joins late would then consume messages from before the group existed.
      const readSinceMs = since.createdMs - (since === first ? 0 : CLOCK_MARGIN_MS);
      for (const key of asked.map(keyOf)) {
        const made = createdBy?.get(key);
        // `isAdded` means that the partition was created after the group began to read the topic. A partition without a
        // znode (`made` is null) also counts as added, because it has never had a leader and so has no messages yet.
        const isAdded = made === null || (made !== undefined && made > since.createdBy);
        const needsTime = createdBy === null && isBefore(since, own);
        evidence.set(key, { isAdded, hasCommitted, ...(needsTime && { readSinceMs }) });
      }
    });
    return evidence;
  }

  /**
   * Forgets when the topics' subscribers registered. Called when the cluster has been replaced, because those times do
   * not apply to the new cluster's topics.
   */
  forget(): void {
    this.#readers = new Map();
  }

  #noteReaders({ topics, members }: Plan): void {
    const readersAmong = oncePerList((threads): Readers | null => {
      const ids = new Set(threads.map(consumerOfThread));
      const own = members.get(this.#consumerId);
      if (own === undefined || !ids.has(this.#consumerId)) return null;
      return { own, first: [...ids].flatMap((id) => members.get(id) ?? []).reduce(earlierOf, own) };
    });
    const readers = new Map<string, Readers>();
    for (const { topic, subscribers } of topics) {
      const now = readersAmong(subscribers);
      if (now === null) continue;
      const { own, first } = this.#readers.get(topic) ?? now;
      readers.set(topic, { own: earlierOf(own, now.own), first: earlierOf(first, now.first) });
    }
    this.#readers = readers;
  }

  /**
   * Returns when the group first committed an offset for the topic, or null if it never has. That is when the topic's
   * `offsets` znode was created. A group that commits to Kafka may have no such znode. For that group, the method
   * returns when the topic's `owners` znode was created, which happened when a member first claimed a partition.
   */
  async #firstCommit(
    { topic, partitions }: TopicToAssign,
    firstReader: Creation,
    { session, offsets }: ZookeeperMember,
  ): Promise<Creation | null> {
    const { config, signal } = this.#context;
    const folder = await session.exists(this.#paths.offsetsOf(topic));
    if (config['offsets.storage'] !== 'kafka') return folder;
    const owners = await session.exists(this.#paths.ownersOf(topic));
    // Dual commit or a migration may have created the `offsets` znode long after the first commit to Kafka.
    if (folder !== null) return earlierOf(folder, owners ?? folder);
    // If the topic's `owners` znode is older than all current members, the group has consumed the topic in an earlier
    // run. With auto-commit, assume that the earlier run committed offsets, even if Kafka has deleted them since.
    if (config['auto.commit.enable'] && isBefore(owners, firstReader)) return owners;
    const all = partitions.map((partition) => ({ topic, partition }));
    return [...(await offsets.store.read(all, signal)).values()].some(isCommittedOffset) ? owners : null;
  }
}

function isBefore(one: Creation | null, other: Creation): boolean {
  return one !== null && one.createdBy < other.createdBy;
}

function earlierOf(one: Creation, other: Creation): Creation {
  return isBefore(other, one) ? other : one;
}
