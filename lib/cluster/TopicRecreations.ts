import { Deadline } from '../common/Deadline';
import type { Events } from '../common/events';
import type { MetadataCache } from './MetadataCache';
import type { TopicIdentity } from './TopicIdentity';
import type { TopicNode, ZookeeperRegistry } from './ZookeeperRegistry';

/** How long `confirm` waits for its check, and how long the check waits for the brokers. */
const CONFIRM_LIMIT_MS = 1_000;

interface Sources {
  /** Resolves with null if there is no ZooKeeper session, or the brokers no longer register in ZooKeeper. */
  registry(): Promise<ZookeeperRegistry | null>;
  /** Asks the brokers for these topics. The metadata cache then compares their ids. */
  refresh(topics: readonly string[], signal: AbortSignal): Promise<void>;
}

/** Finds out whether topics were deleted and created again, and records that in the metadata cache. */
export class TopicRecreations {
  readonly #metadata: MetadataCache;
  readonly #events: Events;
  readonly #sources: Sources;

  constructor(metadata: MetadataCache, events: Events, sources: Sources) {
    this.#metadata = metadata;
    this.#events = events;
    this.#sources = sources;
  }

  /**
   * Checks whether these topics were deleted and recreated, and if so, sets `isGone` on their identities. Skips a topic
   * if a broker has just confirmed that it exists.
   *
   * This method runs before offset commits, which must work even while brokers are down. It therefore never rejects, and
   * normally resolves within `CONFIRM_LIMIT_MS`, while the check goes on as each identity's `latestCheck`. There is one
   * exception: if a topic already seems to be deleted, it waits until ZooKeeper has responded or the request has failed.
   *
   * If the check fails or times out, or the topic is recreated just after it, an old offset can be stored for the new
   * topic until the next commit, or the check after the last one. From Kafka 4.2 on, that cannot happen to offsets in
   * Kafka, because a commit names its topic by id, and the coordinator refuses that of a deleted topic.
   */
  async confirm(topics: ReadonlyMap<string, TopicIdentity>): Promise<void> {
    const unconfirmed = [...topics].filter(([, { isGone, isConfirmed }]) => !isGone && !isConfirmed);
    const withId = unconfirmed.filter(([, { id }]) => id !== null).map(([name]) => name);
    if (unconfirmed.length === 0) return;
    const ofZookeeper = this.#confirmInZookeeper(new Map(unconfirmed).keys());
    const check = ofZookeeper
      .then(async (isChecked) => {
        if (isChecked || withId.length === 0) return;
        await new Deadline(CONFIRM_LIMIT_MS).run((signal) => this.#sources.refresh(withId, signal));
      })
      .catch(() => undefined);
    for (const [, identity] of unconfirmed) identity.latestCheck = check;
    const suspects = unconfirmed.flatMap(([, identity]) => (identity.mayBeDeleted ? identity : []));
    // If some topics seem to be deleted, wait for the check in ZooKeeper. That request can fail even in a live session,
    // if the connection keeps breaking. Record the outcome, because after a failure no offsets may be committed for
    // those topics.
    if (suspects.length > 0) {
      const [{ status }] = await Promise.allSettled([ofZookeeper]);
      for (const suspect of suspects)
        suspect.report(status === 'fulfilled' ? 'ZooKeeper responded' : 'ZooKeeper failed');
    }
    await new Deadline(CONFIRM_LIMIT_MS).run(() => check).catch(() => undefined);
  }

  /**
   * Marks a topic as recreated and emits the event. Called when the stored offsets turn out to be older than the topic.
   */
  found(topic: string): void {
    const { identity } = this.#metadata.topic(topic);
    if (identity.isRecreated) return;
    identity.markRecreated();
    this.#events.emit('topic:recreated', { topic });
  }

  /**
   * Waits for `reading`, a pending read of topic znodes, and returns its result. Also compares each znode with the one
   * that was seen before, to detect recreated topics. A topic counts as recreated if its znode is newer, unless that
   * znode still holds the same topic id.
   */
  async compared<N extends TopicNode>(registry: ZookeeperRegistry, reading: Promise<N[]>): Promise<N[]> {
    const nodes = await reading;
    for (const { name, createdBy, id: idInNode } of nodes) {
      const topic = this.#metadata.topic(name);
      const { identity } = topic;
      const recreate = (id: string | null): void => {
        topic.recreate(id);
        this.#metadata.report(name, 'recreated');
      };
      const isNewer = (): boolean => createdBy > (topic.createdBy ?? createdBy);
      if (isNewer()) {
        const id = await registry.topicId(name);
        // A concurrent look-up may have handled the new znode during the wait.
        if (!isNewer()) continue;
        const hasSameId = id === topic.identity.id && id === (topic.idInNode ?? id) && !topic.hasNewId;
        if (id === null || !hasSameId) recreate(id);
        topic.createdBy = createdBy;
      } else if (topic.createdBy === null && topic.isRead && identity.id !== null) {
        // This client has been consuming the topic, but has no earlier znode to compare this one with. That happens
        // while a group migrates between ZooKeeper and the coordinator. The topic may have been recreated in the
        // meantime, so compare the id in the znode with the id of the topic that was consumed.
        const id = await registry.topicId(name);
        if (topic.identity === identity && id !== null && id !== identity.id) recreate(id);
      }
      topic.createdBy ??= createdBy;
      if (idInNode !== undefined && createdBy === topic.createdBy) topic.idInNode = idInNode;
      topic.hasNewId = false;
      topic.identity.report('same topic');
    }
    return nodes;
  }

  /**
   * Checks in ZooKeeper whether these topics were recreated, and marks those that were. Resolves with true if the check
   * was made. Resolves with false if there is no ZooKeeper session, or the brokers no longer register in ZooKeeper.
   */
  async #confirmInZookeeper(topics: Iterable<string>): Promise<boolean> {
    const registry = await this.#sources.registry();
    if (registry !== null) await this.compared(registry, registry.existingTopics(topics));
    return registry !== null;
  }
}
