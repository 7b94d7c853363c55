import { groupBy } from '../../common/groupBy';
import { inParallel } from '../../common/inParallel';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import { isPosition } from '../../offsets/OffsetStore';
import type { StartEvidence } from '../../stream/partition/startOf';
import { GroupPaths } from '../../zookeeper/paths';
import type { Creation } from '../../zookeeper/sessionTypes';
import { oncePerList, type TopicToAssign } from '../Assignor';
import { consumerOfThread } from '../consumerId';
import type { GroupMember, Plan } from './GroupMember';

/** The clocks of producers may be this far behind ZooKeeper's. */
const CLOCK_MARGIN_MS = 300_000;

/** The oldest registrations that this member has seen subscribe to a topic. */
interface Readers {
  readonly own: Creation;
  readonly first: Creation;
}

/**
 * What ZooKeeper shows about the age of partitions. A group has read a topic since the oldest registration that subscribes to it, or
 * since it first stored an offset for it. Transaction ids show whether the node of a partition is newer. Brokers in KRaft mode
 * create no such nodes, so only the time is left to compare. One instance lasts for all sessions.
 */
export class NodeAges {
  readonly #context: Context;
  readonly #consumerId: string;
  readonly #paths: GroupPaths;
  /** By topic. */
  #readers: ReadonlyMap<string, Readers> = new Map();

  constructor(context: Context, consumerId: string) {
    this.#context = context;
    this.#consumerId = consumerId;
    this.#paths = new GroupPaths(context.config['group.id']);
  }

  /** By {@link keyOf}. */
  async evidenceFor(
    partitions: readonly TopicPartition[],
    plan: Plan,
    member: GroupMember,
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
      // With a margin for registrations, the second member of a new group would read old messages.
      const readSinceMs = since.createdMs - (since === first ? 0 : CLOCK_MARGIN_MS);
      for (const key of asked.map(keyOf)) {
        const made = createdBy?.get(key);
        // A partition that has never had a leader has no messages yet.
        const isAdded = made === null || (made !== undefined && made > since.createdBy);
        const needsTime = createdBy === null && isBefore(since, own);
        evidence.set(key, { isAdded, hasCommitted, ...(needsTime && { readSinceMs }) });
      }
    });
    return evidence;
  }

  /** The cluster was replaced, so earlier registrations say nothing about its topics. */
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

  /** Null if there has been none. Offsets that are only in Kafka count from the group's first claim of the topic. */
  async #firstCommit(
    { topic, partitions }: TopicToAssign,
    firstReader: Creation,
    { session, offsets }: GroupMember,
  ): Promise<Creation | null> {
    const { config, signal } = this.#context;
    const folder = await session.exists(this.#paths.offsetsOf(topic));
    if (folder !== null || config['offsets.storage'] !== 'kafka') return folder;
    const owners = await session.exists(this.#paths.ownersOf(topic));
    // An earlier run has committed, even if Kafka has deleted those offsets since.
    if (config['auto.commit.enable'] && isBefore(owners, firstReader)) return owners;
    const all = partitions.map((partition) => ({ topic, partition }));
    return [...(await offsets.store.read(all, signal)).values()].some(isPosition) ? owners : null;
  }
}

function isBefore(one: Creation | null, other: Creation): boolean {
  return one !== null && one.createdBy < other.createdBy;
}

function earlierOf(one: Creation, other: Creation): Creation {
  return isBefore(other, one) ? other : one;
}
