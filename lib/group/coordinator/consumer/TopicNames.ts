import type { Cluster } from '../../../cluster/Cluster';
import type { TopicPartition } from '../../../common/types';
import type { Context } from '../../../config/Context';
import type { PartitionAssignment } from './OwnedPartitions';

export interface NamedAssignments {
  readonly named: readonly (TopicPartition & { readonly assignment: PartitionAssignment })[];
  /** The ids of assigned topics whose names are not known yet. Topics that are about to be revoked are not included. */
  readonly unnamed: string[];
}

/**
 * Resolves the topic ids in KIP-848 assignments to topic names, using broker metadata. An id may have no name at first,
 * because the coordinator can learn of a new topic before the other brokers do.
 */
export class TopicNames {
  readonly #context: Context;
  readonly #cluster: Cluster;
  /** The topic ids in the latest assignment that have been resolved to a name at some point. */
  #known: ReadonlySet<string> = new Set();

  constructor(context: Context, cluster: Cluster) {
    this.#context = context;
    this.#cluster = cluster;
  }

  /**
   * Resolves the topic names of the assigned partitions. An id that had a name before but no longer has one is ignored,
   * because its topic was unsubscribed or recreated.
   */
  of(assigned: readonly PartitionAssignment[], topics: readonly string[]): NamedAssignments {
    const names = this.#byId(topics);
    const ids = [...new Set(assigned.map(({ topicId }) => topicId))];
    const known = new Set(ids.filter((id) => names.has(id) || this.#known.has(id)));
    this.#known = known;
    return {
      named: assigned.flatMap((assignment) => {
        const topic = names.get(assignment.topicId);
        return topic === undefined ? [] : { topic, partition: assignment.partition, assignment };
      }),
      unnamed: ids.filter((id) => !known.has(id)),
    };
  }

  /** Refreshes the metadata of `topics`. Returns true if any of `ids` can now be resolved to a name. Never rejects. */
  async lookUp(ids: readonly string[], topics: readonly string[]): Promise<boolean> {
    const { logger, signal } = this.#context;
    try {
      if (topics.length > 0)
        await this.#cluster.refresh(await this.#cluster.existingTopics(topics), { signal, thorough: true });
    } catch (error) {
      logger.debug('the names of the assigned topics could not be looked up', { error });
    }
    const names = this.#byId(topics);
    return ids.some((id) => names.has(id));
  }

  #byId(topics: readonly string[]): ReadonlyMap<string | null, string> {
    return new Map(topics.map((topic) => [this.#cluster.metadata.topic(topic).identity.id, topic]));
  }
}
