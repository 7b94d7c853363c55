import type { MetadataCache } from '../cluster/MetadataCache';
import { WorkSlice } from '../common/WorkSlice';
import type { ResolvedConfig } from '../config/configTable';
import { internalTopics, topicPattern } from '../topicFilter/topicPattern';
import type { TopicToAssign } from './Assignor';
import { compareThreadIds, threadId } from './consumerId';
import type { Registration } from './subscription';

/** The number of streams that a member has for a topic. */
type StreamsOf = (topic: string) => number;

/**
 * Works out which members of a group subscribe to which topics. The topics that this member excludes from its own topic
 * filter are excluded from the other members' filters as well.
 *
 * Matching thousands of topics against filters takes a while. The methods therefore yield to the event loop regularly,
 * so that heartbeats are still sent.
 */
export class GroupSubscriptions {
  /** Each member's consumer id, with a function that returns its number of streams for a topic. */
  readonly #members: readonly (readonly [consumerId: string, streamsOf: StreamsOf])[];
  /** Topics that some member subscribes to by name. */
  readonly #named: ReadonlySet<string>;
  /** True if any member subscribes with a topic filter. */
  readonly hasFilters: boolean;
  /** Caches each topic's subscribers as a string of `memberIndex:streamCount` pairs, separated by commas. */
  readonly #subscribersOf = new Map<string, string>();
  /** Caches the thread ids for each string in `#subscribersOf`, because most topics have the same subscribers. */
  readonly #threads = new Map<string, readonly string[]>();
  /** Aborts the evaluation of the subscriptions. */
  readonly #signal: AbortSignal;

  /**
   * @param registrations - the members' registrations, by consumer id
   * @param excluded - topics that filters never select
   * @throws ConnectorError REGISTRATION_INVALID if a filter cannot be evaluated
   */
  constructor(
    registrations: ReadonlyMap<string, Registration>,
    excluded: readonly string[],
    signal: AbortSignal,
  ) {
    const all = [...registrations];
    this.#members = all.map(([id, registration]) => [id, streamsByTopic(registration, excluded)]);
    const byName = all.filter(([, { pattern }]) => pattern === 'static');
    this.#named = new Set(byName.flatMap(([, { subscription }]) => [...subscription.keys()]));
    this.hasFilters = byName.length < all.length;
    this.#signal = signal;
  }

  /**
   * Returns all topics that any member subscribes to: topics subscribed to by name, even if they do not exist, and the
   * topics in `existing` that a filter selects.
   */
  async topics(existing: readonly string[]): Promise<Set<string>> {
    await this.#evaluate(existing);
    const wanted = existing.filter((topic) => this.#subscribersOf.get(topic) !== '');
    return new Set([...this.#named, ...wanted]);
  }

  /** Returns true if any member subscribes to the topic by name. */
  isNamed(topic: string): boolean {
    return this.#named.has(topic);
  }

  /** Builds the input for an assignor. Topics with the same subscribers share one array of thread ids. */
  async assignmentInput(partitionsOfTopic: ReadonlyMap<string, readonly number[]>): Promise<TopicToAssign[]> {
    await this.#evaluate(partitionsOfTopic.keys());
    return Array.from(partitionsOfTopic, ([topic, partitions]) => ({
      topic,
      partitions,
      subscribers: this.#threadsFor(this.#subscribersOf.get(topic) ?? ''),
    }));
  }

  async #evaluate(topics: Iterable<string>): Promise<void> {
    const slice = new WorkSlice();
    for (const topic of topics) {
      if (this.#subscribersOf.has(topic)) continue;
      const subscribers: string[] = [];
      for (const [index, [, streamsOf]] of this.#members.entries()) {
        if (slice.isOver) await slice.next();
        this.#signal.throwIfAborted();
        const streams = streamsOf(topic);
        if (streams > 0) subscribers.push(`${index}:${streams}`);
      }
      this.#subscribersOf.set(topic, subscribers.join());
    }
  }

  /** Returns the sorted thread ids for a string from `#subscribersOf`. */
  #threadsFor(subscribers: string): readonly string[] {
    const known = this.#threads.get(subscribers);
    if (known !== undefined) return known;
    const threads: string[] = [];
    for (const subscriber of subscribers === '' ? [] : subscribers.split(',')) {
      const [index = -1, streams = 0] = subscriber.split(':').map(Number);
      const [consumerId = ''] = this.#members[index] ?? [];
      for (let n = 0; n < streams; n++) threads.push(threadId(consumerId, n));
    }
    threads.sort(compareThreadIds);
    this.#threads.set(subscribers, threads);
    return threads;
  }
}

function streamsByTopic(
  { path, pattern, subscription }: Registration,
  excluded: readonly string[],
): StreamsOf {
  if (pattern === 'static') return (topic) => subscription.get(topic) ?? 0;
  // A filter subscription is a JSON object whose keys are regexes, normally just one. If there are several, use only
  // the first, as JVM members do. We may still disagree with a JVM member on which key is first:
  // - With more than four keys, the JVM member orders them by hash.
  // - JavaScript moves all-digit keys to the front whenever it parses or writes JSON.
  const first = subscription.entries().next();
  if (first.done === true) return () => 0;
  const [regex, streams] = first.value;
  const matcher = topicPattern(regex, path);
  return (topic) =>
    matcher.test(topic) === (pattern === 'white_list') && !excluded.includes(topic) ? streams : 0;
}

/**
 * Returns true for Kafka's internal topics. The well-known names are checked as well as the metadata flag, because
 * neither ZooKeeper nor brokers before 0.10 have that flag.
 */
export function isInternalTopic(topic: string, metadata: MetadataCache): boolean {
  return internalTopics.includes(topic) || metadata.topic(topic).isInternal;
}

/** The internal topics that JVM consumers up to Kafka 0.10 exclude from filters. */
const KNOWN_TO_OLD_MEMBERS: readonly string[] = ['__consumer_offsets'];
/**
 * The internal topics that JVM consumers from 0.11 on exclude from filters. Never add to this list, or members of
 * different releases would compute different assignments.
 */
const KNOWN_TO_MEMBERS: readonly string[] = [...KNOWN_TO_OLD_MEMBERS, '__transaction_state'];

/**
 * Returns the topics that filters never match in a ZooKeeper group (`exclude.internal.topics`).
 *
 * With `roundrobin`, all members must exclude the same topics, because each extra topic shifts the assignment of all
 * later partitions. So this member must exclude what the group's JVM members exclude, which depends on their Kafka
 * version. That version is inferred from the setting `roundrobin.text.order`.
 */
export function excludedTopics(config: ResolvedConfig): readonly string[] {
  if (!config['exclude.internal.topics']) return [];
  const isShared = config['partition.assignment.strategy'].includes('roundrobin');
  return isShared && config['roundrobin.text.order'] === '0.8' ? KNOWN_TO_OLD_MEMBERS : KNOWN_TO_MEMBERS;
}
