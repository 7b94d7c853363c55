import type { Cluster } from '../../../cluster/Cluster';
import { ConnectorError } from '../../../common/errors';
import type { Context } from '../../../config/Context';
import { GroupSubscriptions, isInternalTopic } from '../../GroupSubscriptions';
import type { OwnSubscription } from '../../OwnSubscription';
import { streamsOf, type AvailableStreams } from '../../spreadOverStreams';
import { type Subscription, warnOfAbsentTopics, warnOfEmptyFilter } from '../../subscription';
import type { ActiveStreams } from './ActiveStreams';

/** The topics that this member currently wants to consume, and the streams for them. */
export interface WantedTopics {
  /** The topics to subscribe to, sorted. Topics whose streams the application has stopped reading are left out. */
  readonly topics: readonly string[];
  /** All topics that the member subscribes to by name. Empty if it uses a filter. */
  readonly named: readonly string[];
  readonly streams: AvailableStreams;
  /** Returns true if the application is still reading this thread's stream for the topic. */
  readonly isActive: (topic: string, threadId: string) => boolean;
}

export interface MemberSubscriptionOptions {
  readonly consumerId: string;
  readonly subscription: OwnSubscription;
  readonly cluster: Cluster;
  readonly streams: ActiveStreams;
}

/** Works out which topics this member subscribes to, by name or with a filter. */
export class MemberSubscription {
  /** The topics subscribed to by name that did not exist at the last call of `wanted`. */
  absentTopics: readonly string[] = [];
  readonly #context: Context;
  readonly #options: MemberSubscriptionOptions;
  /** Caches which topics the current filter selects. */
  #evaluated: { readonly subscription: Subscription; readonly group: GroupSubscriptions } | null = null;

  constructor(context: Context, options: MemberSubscriptionOptions) {
    this.#context = context;
    this.#options = options;
  }

  /**
   * Returns the topics to subscribe to. Warns about missing topics, and about topics of which the application reads no
   * stream.
   *
   * @param isAwaited - true if the group is waiting for this member to rejoin. To save time, topics subscribed to by
   *   name are then not looked up again, unless the subscription has changed or one of them was missing.
   * @throws ConnectorError REGISTRATION_INVALID if the filter cannot be evaluated
   */
  async wanted(isAwaited = false): Promise<WantedTopics> {
    const { config, logger, signal } = this.#context;
    const { cluster, consumerId } = this.#options;
    const subscription = this.#options.subscription.current;
    const isChecked =
      isAwaited && this.#evaluated?.subscription === subscription && this.absentTopics.length === 0;
    if (this.#evaluated?.subscription !== subscription) {
      const registration = { ...subscription, path: `the subscription of ${consumerId}` };
      const group = new GroupSubscriptions(new Map([[consumerId, registration]]), [], signal);
      this.#evaluated = { subscription, group };
    }
    const { group } = this.#evaluated;
    const existing = group.hasFilters ? await cluster.topics(signal) : [];
    const isExcluded = (topic: string): boolean =>
      config['exclude.internal.topics'] && isInternalTopic(topic, cluster.metadata);
    const selected = await group.topics(existing.filter((topic) => !isExcluded(topic)));
    const streams = streamsOf(consumerId, subscription);
    const isActive = (topic: string, thread: string): boolean =>
      this.#options.streams.isActive(topic, thread);
    if (subscription.pattern !== 'static' && selected.size === 0) warnOfEmptyFilter(logger, subscription);
    if (subscription.pattern === 'static' && !isChecked) await this.#warnOfAbsent([...selected]);
    const topics = [...selected]
      .filter((topic) => streams.threadsOf(topic).some((thread) => isActive(topic, thread)))
      .sort();
    for (const topic of selected) if (!topics.includes(topic)) this.#warnOfSilence(topic);
    return { topics, named: group.hasFilters ? [] : [...selected], streams, isActive };
  }

  /**
   * Warns about topics that do not exist. A failed look-up is ignored, because unavailable brokers are reported
   * elsewhere.
   */
  async #warnOfAbsent(topics: readonly string[]): Promise<void> {
    const { logger, signal } = this.#context;
    const { cluster } = this.#options;
    const partitions = await cluster.partitionsOf(topics, signal).catch(() => null);
    this.absentTopics = topics.filter((topic) => {
      const ids = partitions?.get(topic);
      return ids !== undefined && !ConnectorError.is(ids) && ids.length === 0;
    });
    warnOfAbsentTopics(logger, this.absentTopics);
  }

  #warnOfSilence(topic: string): void {
    const { config, logger } = this.#context;
    logger.warn(
      `no stream of topic "${topic}" has asked for a message within max.poll.interval.ms (${config['max.poll.interval.ms']}): other ` +
        'members get its partitions until a stream asks again. Increase that setting if your messages take longer to process',
    );
  }
}
