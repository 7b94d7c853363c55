import type { LocalSession } from '../../zookeeper/LocalSession';
import type { ControlledCluster } from './Controller';
import { readTopicNode } from './topicNodes';

const REQUESTS = '/admin/delete_topics';
const TOPICS = '/brokers/topics';

/**
 * Tracks the topics that are being deleted. Such a topic disappears from the metadata immediately. Its znodes are
 * deleted only when all brokers with a replica are alive, because each broker has to delete its own replica.
 */
export class TopicDeletions {
  readonly #session: LocalSession;
  readonly #cluster: Pick<ControlledCluster, 'generation' | 'property' | 'dropTopic'>;
  readonly #pending = new Set<string>();

  constructor(
    session: LocalSession,
    cluster: Pick<ControlledCluster, 'generation' | 'property' | 'dropTopic'>,
  ) {
    this.#session = session;
    this.#cluster = cluster;
  }

  has(topic: string): boolean {
    return this.#pending.has(topic);
  }

  /** Processes the deletion requests under /admin/delete_topics. `live` holds the ids of the live brokers. */
  take(live: ReadonlySet<number>): void {
    const isEnabled = this.#cluster.property('delete.topic.enable') === 'true';
    const keepsRequests = ['0.8', '0.9'].includes(this.#cluster.generation);
    for (const name of this.#session.children(REQUESTS) ?? []) {
      if (isEnabled && this.#session.get(`${TOPICS}/${name}`) !== null) this.#begin(name);
      // The topic cannot be deleted, because topic deletion is disabled or the topic is unknown. Normally, remove the
      // request's znode. If deletion is disabled in Kafka 0.8 or 0.9, leave the znode in place, as those releases do.
      else if (isEnabled || !keepsRequests) this.#removeRecursive(`${REQUESTS}/${name}`);
    }
    this.finish(live);
  }

  /**
   * Deletes a topic and its znodes immediately, even if a broker with a replica is stopped. If the znodes were left
   * behind, a later controller would read them and bring the topic back.
   */
  force(name: string): void {
    this.#begin(name);
    this.#remove(name);
  }

  /** Completes each pending deletion whose replicas are all on live brokers, by deleting the topic's znodes. */
  finish(live: ReadonlySet<number>): void {
    for (const name of this.#pending) {
      const data = this.#session.get(`${TOPICS}/${name}`)?.data;
      const assignment = data === undefined ? [] : (readTopicNode(data)?.assignment ?? []);
      if (!assignment.flat().every((id) => live.has(id))) continue;
      this.#remove(name);
    }
  }

  #begin(name: string): void {
    this.#pending.add(name);
    this.#cluster.dropTopic(name);
  }

  #remove(name: string): void {
    for (const path of [`${TOPICS}/${name}`, `/config/topics/${name}`, `${REQUESTS}/${name}`]) {
      this.#removeRecursive(path);
    }
    this.#pending.delete(name);
  }

  #removeRecursive(path: string): void {
    const names = this.#session.children(path);
    if (names === null) return;
    for (const name of names) this.#removeRecursive(`${path}/${name}`);
    this.#session.delete(path);
  }
}
