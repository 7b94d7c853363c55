import type { Cluster } from '../../../cluster/Cluster';
import type { TopicPartition } from '../../../common/types';
import type { Context } from '../../../config/Context';
import type { Grant } from './Grants';

export interface NamedGrants {
  readonly named: readonly (TopicPartition & { readonly grant: Grant })[];
  /** The ids of the other topics, without those that are about to be revoked. */
  readonly unnamed: string[];
}

/** Assignments have only the ids of topics. The coordinator may know an id before the other brokers do. */
export class TopicNames {
  readonly #context: Context;
  readonly #cluster: Cluster;
  /** The ids that have had a name in the last assignment. */
  #known: ReadonlySet<string> = new Set();

  constructor(context: Context, cluster: Cluster) {
    this.#context = context;
    this.#cluster = cluster;
  }

  /** An id that has lost its name belongs to a topic that the member has given up, or that was replaced. */
  of(grants: readonly Grant[], topics: readonly string[]): NamedGrants {
    const names = this.#byId(topics);
    const ids = [...new Set(grants.map(({ topicId }) => topicId))];
    const known = new Set(ids.filter((id) => names.has(id) || this.#known.has(id)));
    this.#known = known;
    return {
      named: grants.flatMap((grant) => {
        const topic = names.get(grant.topicId);
        return topic === undefined ? [] : { topic, partition: grant.partition, grant };
      }),
      unnamed: ids.filter((id) => !known.has(id)),
    };
  }

  /** Asks the brokers for these topics. Returns whether that has given a name to any of the ids. Never rejects. */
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
