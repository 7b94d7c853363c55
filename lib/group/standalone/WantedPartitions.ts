import type { Cluster } from '../../cluster/Cluster';
import { ConnectorError } from '../../common/errors';
import { groupBy } from '../../common/groupBy';
import { namesOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { Context } from '../../config/Context';
import { GroupSubscriptions, isInternalTopic } from '../GroupSubscriptions';
import type { PreexistingPartitions } from '../PreexistingPartitions';
import type { OwnSubscription } from '../OwnSubscription';
import { warnOfAbsentTopics, warnOfEmptyFilter } from '../subscription';

export interface WantedPartitionsOptions {
  readonly consumerId: string;
  readonly subscription: OwnSubscription;
  readonly cluster: Cluster;
  readonly preexistingPartitions: PreexistingPartitions;
}

/** Finds the existing partitions that a connector without a group wants to read. */
export class WantedPartitions {
  /**
   * The requested topics that did not exist at the last call of `find`. `absentPartitions` lists the requested
   * partitions that were missing from existing topics.
   */
  absentTopics: readonly string[] = [];
  absentPartitions: readonly TopicPartition[] = [];
  readonly #context: Context;
  readonly #options: WantedPartitionsOptions;
  #isFirstLook = true;

  constructor(context: Context, options: WantedPartitionsOptions) {
    this.#context = context;
    this.#options = options;
  }

  /**
   * Returns the existing partitions that the connector should consume.
   *
   * @param held - the partitions being consumed now. They are kept if the brokers refuse to describe their topic.
   * @throws ConnectorError BROKER_ERROR at the start, if the brokers refuse access to a topic that is subscribed to
   *   by name
   */
  async find(held: readonly TopicPartition[]): Promise<TopicPartition[]> {
    const { logger, signal } = this.#context;
    const { current, selected: listed } = this.#options.subscription;
    const byTopic = listed && groupBy(listed, ({ topic }) => topic);
    const named = current.pattern === 'static' ? current.subscription : byTopic;
    const topics = named === null ? await this.#filtered() : [...named.keys()];
    await this.#options.preexistingPartitions.record({ topics, named: named?.keys() ?? [] }, signal);
    const found = await this.#options.cluster.partitionsOf(topics.toSorted(), signal);
    const absentTopics: string[] = [];
    const absentPartitions: TopicPartition[] = [];
    const wanted = [...found].flatMap(([topic, ids]) => {
      if (ConnectorError.is(ids)) {
        if (ids.retriable || (this.#isFirstLook && named !== null)) throw ids;
        logger.warn(`${ids.message}. It is ignored until this is corrected`, { error: ids });
        return held.filter((at) => at.topic === topic);
      }
      if (ids.length === 0) {
        if (named !== null) absentTopics.push(topic);
        return [];
      }
      const selected = byTopic?.get(topic);
      if (selected === undefined) return ids.map((partition) => ({ topic, partition }));
      const existing = new Set(ids);
      const absent = selected.filter(({ partition }) => !existing.has(partition));
      if (absent.length > 0)
        logger.warn(`there is no partition ${namesOf(absent)} (yet): the last one is ${topic}/${ids.at(-1)}`);
      absentPartitions.push(...absent);
      return selected.filter(({ partition }) => existing.has(partition));
    });
    warnOfAbsentTopics(logger, absentTopics);
    this.absentTopics = absentTopics;
    this.absentPartitions = absentPartitions;
    this.#isFirstLook = false;
    return wanted;
  }

  async #filtered(): Promise<string[]> {
    const { config, logger, signal } = this.#context;
    const { cluster, consumerId } = this.#options;
    const subscription = this.#options.subscription.current;
    const registration = { ...subscription, path: `the subscription of ${consumerId}` };
    const filter = new GroupSubscriptions(new Map([[consumerId, registration]]), [], signal);
    const existing = (await cluster.topics(signal)).filter(
      (topic) => !(config['exclude.internal.topics'] && isInternalTopic(topic, cluster.metadata)),
    );
    const topics = await filter.topics(existing);
    if (topics.size === 0) warnOfEmptyFilter(logger, subscription);
    return [...topics];
  }
}
