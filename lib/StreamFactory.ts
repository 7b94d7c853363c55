import type { StreamOptions } from './common/types';
import type { Context } from './config/Context';
import type { Consumption } from './consumption/Consumption';
import { givesWay, SHORT_LIMIT, SHORT_MS } from './consumption/DrainTimeout';
import { threadId } from './group/consumerId';
import type { OwnSubscription } from './group/OwnSubscription';
import { selectedPartitions } from './group/standalone/selectedPartitions';
import { filterSubscriptionOf, subscriptionOf, type Subscription } from './group/subscription';
import { BatchLimits, type BatchTimes } from './stream/batches/BatchLimits';
import { withPromiseGuards } from './stream/decoders';
import { EventLoopTurn } from './stream/EventLoopTurn';
import { WorkFailures } from './stream/forEach/WorkFailures';
import { MessageStream, type MessageStreamSettings } from './stream/MessageStream';
import { assertStreamOptions, warnOfUndefinedDecoders } from './stream/streamOptions';
import type { TopicFilter } from './topicFilter/TopicFilter';

/** What the streams need from their connector. */
interface StreamOwner {
  readonly consumerId: string;
  readonly consumption: Pick<Consumption, 'budget' | 'wakeFetchers'>;
  readonly commit: MessageStreamSettings<unknown, unknown>['commit'];
}

/**
 * What a set of new streams wants to read: the subscribed topics or topic filter, and the partitions that the
 * application selected with the `partitions` option, if any.
 */
type Interest = Pick<OwnSubscription, 'selected'> & { readonly subscription: Subscription };

/** Validates the arguments of `createMessageStreams` and its variants, and builds the streams. */
export class StreamFactory {
  /**
   * Counts and logs the failures of the application's message handlers, across all streams that this factory builds.
   */
  readonly workFailures: WorkFailures;
  readonly #context: Context;
  readonly #owner: StreamOwner;
  readonly #batchLimits: BatchLimits | null;

  constructor(context: Context, owner: StreamOwner) {
    this.workFailures = new WorkFailures(context.logger);
    this.#context = context;
    this.#owner = owner;
    const times = batchTimesOf(context);
    this.#batchLimits = times && new BatchLimits(times, context.logger);
    context.events.on('session:lost', () => this.#batchLimits?.sessionLost());
    // The servers may grant a shorter session than is configured.
    context.events.on('session:connected', ({ timeoutMs }) => {
      if (times === null) return;
      const share = context.config['group.membership'] === 'coordinator' ? 3 : 8;
      Object.assign(times, { dangerousMs: Math.min(times.dangerousMs, timeoutMs / share) });
    });
  }

  forTopics<K, V>(
    topicCountMap: Record<string, number> | ReadonlyMap<string, number>,
    options: StreamOptions<K, V>,
  ): Interest & { readonly byTopic: Map<string, MessageStream<K, V>[]> } {
    const subscription = subscriptionOf(topicCountMap);
    const guarded = this.#checked(options);
    const topics = new Set(subscription.subscription.keys());
    const selected = selectedPartitions(options.partitions, topics, this.#context.config);
    const byTopic = new Map(
      Array.from(subscription.subscription, ([topic, count]) => [topic, this.#build(topic, count, guarded)]),
    );
    return { subscription, selected, byTopic };
  }

  forFilter<K, V>(
    filter: TopicFilter,
    count: number,
    options: StreamOptions<K, V>,
  ): Interest & { readonly streams: MessageStream<K, V>[] } {
    const subscription = filterSubscriptionOf(filter, count);
    const guarded = this.#checked(options);
    const selected = selectedPartitions(options.partitions, filter, this.#context.config);
    return { subscription, selected, streams: this.#build(null, count, guarded) };
  }

  /**
   * Validates the stream options, and returns them with wrapped decoders. A wrapper logs a warning if a decoder that
   * should be synchronous returns a promise.
   */
  #checked<K, V>(options: StreamOptions<K, V>): StreamOptions<K, V> {
    const { logger } = this.#context;
    assertStreamOptions(options);
    warnOfUndefinedDecoders(options, logger);
    return withPromiseGuards(options, logger);
  }

  #build<K, V>(topic: string | null, count: number, options: StreamOptions<K, V>): MessageStream<K, V>[] {
    const { config, logger, events } = this.#context;
    const { consumerId, consumption, commit } = this.#owner;
    return Array.from({ length: count }, (_, n) => {
      return new MessageStream<K, V>({
        ...options,
        groupId: config['group.id'],
        topic,
        turn: EventLoopTurn.shared,
        logger,
        commit,
        threadId: threadId(consumerId, n),
        maxChunks: config.given.has('queued.max.message.chunks') ? config['queued.max.message.chunks'] : null,
        budget: consumption.budget,
        wakeFetchers: consumption.wakeFetchers,
        isolationLevel: config['isolation.level'],
        timeoutMs: config['consumer.timeout.ms'],
        maxPollRecords: config['max.poll.records'],
        fetchBytes: config['fetch.message.max.bytes'],
        batchLimits: this.#batchLimits,
        workFailures: this.workFailures,
        onFailure: ({ topic, partition }, error) =>
          events.emit('partition:failed', { topic, partition, error }),
      });
    });
  }
}

/** Returns the time limits that batches must fit, or null if the connector is not a member of a group. */
function batchTimesOf({ config }: Context): BatchTimes | null {
  const membership = config['group.membership'];
  if (membership === 'none') return null;
  // The member sends no heartbeats while the event loop is blocked. These times are well below what costs the session
  // (see "Lost session" in docs/reference/delivery.md), to leave a safety margin.
  const zookeeper = config['zookeeper.session.timeout.ms'] / 8;
  const coordinator = config['session.timeout.ms'] / 3;
  const drainMs = givesWay(config) ? SHORT_MS : config['rebalance.drain.timeout.ms'];
  return {
    dangerousMs: { zookeeper, coordinator, migrating: Math.min(zookeeper, coordinator) }[membership],
    drainMs: drainMs === 0 || config.given.has('max.poll.records') ? Infinity : drainMs,
    ...(givesWay(config) && { drainLimit: SHORT_LIMIT }),
    pollMs: config['max.poll.interval.ms'],
  };
}
