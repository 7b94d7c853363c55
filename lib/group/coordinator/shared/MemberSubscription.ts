import type { Cluster } from '../../../cluster/Cluster';
import { ConnectorError } from '../../../common/errors';
import type { Context } from '../../../config/Context';
import { GroupSubscriptions, isInternalTopic } from '../../GroupSubscriptions';
import type { OwnSubscription } from '../../OwnSubscription';
import { streamsOf, type AvailableStreams } from '../../spreadOverStreams';
import { type Subscription, warnOfAbsentTopics, warnOfEmptyFilter } from '../../subscription';
import type { ActiveStreams } from './ActiveStreams';

/** What this member wants at the moment. */
export interface WantedTopics {
  /** Sorted. Without those whose streams the application does not read. */
  readonly topics: readonly string[];
  /** All that it subscribes to by name. */
  readonly named: readonly string[];
  readonly streams: AvailableStreams;
  /** Whether the application reads this thread's stream. */
  readonly isActive: (topic: string, threadId: string) => boolean;
}

export interface MemberSubscriptionOptions {
  readonly consumerId: string;
  readonly subscription: OwnSubscription;
  readonly cluster: Cluster;
  readonly streams: ActiveStreams;
}

/** The topics that this member subscribes to, by name or with a filter. */
export class MemberSubscription {
  /** As of the last call of `wanted`. */
  absentTopics: readonly string[] = [];
  readonly #context: Context;
  readonly #options: MemberSubscriptionOptions;
  /** Remembers which topics the filter selects. */
  #evaluated: { readonly subscription: Subscription; readonly group: GroupSubscriptions } | null = null;

  constructor(context: Context, options: MemberSubscriptionOptions) {
    this.#context = context;
    this.#options = options;
  }

  /**
   * @param isAwaited - whether the group waits for this member. Topics that existed are then not looked up again.
   * @throws ConnectorError REGISTRATION_INVALID for a filter that cannot be evaluated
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

  /** If the brokers are unavailable, there is more to report than this. */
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
        'members get its partitions until one does. Increase that setting if your messages take longer to process',
    );
  }
}
