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
 * The subscriptions of all members of a group, as one member sees them. It also evaluates the filters of the others,
 * with its own setting for excluded topics. Thousands of topics and filters take a while, so the event loop gets turns
 * in between to keep the session alive.
 */
export class GroupSubscriptions {
  /** By consumer id. */
  readonly #members: readonly (readonly [consumerId: string, streamsOf: StreamsOf])[];
  /** Topics that some member subscribes to by name. */
  readonly #named: ReadonlySet<string>;
  /** Whether any member has a filter. */
  readonly hasFilters: boolean;
  /** The subscribers of each topic, with their number of streams, as a string. */
  readonly #subscribersOf = new Map<string, string>();
  /** The threads for such a string, because most topics have the same subscribers. */
  readonly #threads = new Map<string, readonly string[]>();
  /** Cancels the evaluation. */
  readonly #signal: AbortSignal;

  /**
   * @param registrations - by consumer id
   * @param excluded - topics that no filter selects
   * @throws ConnectorError REGISTRATION_INVALID for a filter that cannot be evaluated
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
   * All subscribed topics: those subscribed to by name, whether they exist or not, and those of `existing` that a
   * filter selects.
   */
  async topics(existing: readonly string[]): Promise<Set<string>> {
    await this.#evaluate(existing);
    const wanted = existing.filter((topic) => this.#subscribersOf.get(topic) !== '');
    return new Set([...this.#named, ...wanted]);
  }

  /** Whether a member subscribes to the topic by name. */
  isNamed(topic: string): boolean {
    return this.#named.has(topic);
  }

  /** The input for an assignor. Topics with the same subscribers share the same list of threads. */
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

  /** The ids of the threads, in the assignors' order. */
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
  // A JVM member uses only the first of several keys. (With up to four keys that is the first one in the text, with
  // more it depends on hashes. JavaScript moves names that consist of digits to the front, both here and when a
  // JavaScript member writes them.)
  const first = subscription.entries().next();
  if (first.done === true) return () => 0;
  const [regex, streams] = first.value;
  const matcher = topicPattern(regex, path);
  return (topic) =>
    matcher.test(topic) === (pattern === 'white_list') && !excluded.includes(topic) ? streams : 0;
}

/** Brokers before 0.10 mark no topics, and ZooKeeper has no such mark, so the known names count, too. */
export function isInternalTopic(topic: string, metadata: MetadataCache): boolean {
  return internalTopics.includes(topic) || metadata.topic(topic).isInternal;
}

/** The internal topics that members up to Kafka 0.10 know. */
const KNOWN_TO_OLD_MEMBERS: readonly string[] = ['__consumer_offsets'];
/** Those that members from 0.11 on know. This list must never grow, or members of different releases would disagree. */
const KNOWN_TO_MEMBERS: readonly string[] = [...KNOWN_TO_OLD_MEMBERS, '__transaction_state'];

/**
 * The topics that no member's filter matches in a ZooKeeper group (`exclude.internal.topics`).
 *
 * With `roundrobin`, members that exclude different topics never agree on an assignment, since each topic shifts the
 * turn of all partitions after it. There `roundrobin.text.order` tells the age of the JVM members, and so which topics
 * they exclude.
 */
export function excludedTopics(config: ResolvedConfig): readonly string[] {
  if (!config['exclude.internal.topics']) return [];
  const isShared = config['partition.assignment.strategy'].includes('roundrobin');
  return isShared && config['roundrobin.text.order'] === '0.8' ? KNOWN_TO_OLD_MEMBERS : KNOWN_TO_MEMBERS;
}
