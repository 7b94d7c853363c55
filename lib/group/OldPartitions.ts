import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import { untilAnyAborted } from '../common/signals';
import type { TopicPartition } from '../common/types';
import type { ResolvedConfig } from '../config/configTable';
import { UNSTABLE_OFFSET_COMMIT } from '../kafka/protocol/errorCodes';
import { isPending, isPosition, type OffsetStore } from '../offsets/OffsetStore';
import type { StartEvidence } from '../stream/partition/startOf';
import { olderThanCommits, secondLook } from './olderThanCommits';

/**
 * How many partitions each topic had when the group began to consume it. Partitions with higher ids were added later.
 */
export type PartitionCounts = ReadonlyMap<string, number>;

/**
 * The placeholder count for a topic that the brokers have not described yet. It is so high that no partition counts as
 * added later.
 */
const UNDESCRIBED = Number.MAX_SAFE_INTEGER;
/** The maximum time for looking up the age of partitions. It is short because the rebalance waits for the result. */
const MAX_LOOK_UP_MS = 5_000;

/**
 * Records which partitions already existed when the group began to consume each topic. A partition that was added later
 * must be consumed from its beginning: members notice it only after its first messages, which `auto.offset.reset` would
 * skip.
 *
 * The record starts with the partitions that exist when this member starts. The group's commits and other members'
 * reports may then show that the group began earlier, with fewer partitions. One instance lasts for the life of the
 * connector, across sessions, drivers and migration phases.
 */
export class OldPartitions {
  /**
   * True if `auto.offset.reset` could skip messages, or if other members need the partition counts. If false, nothing
   * is recorded.
   */
  readonly isNeeded: boolean;
  readonly #config: ResolvedConfig;
  readonly #cluster: Cluster;
  /**
   * The partition count of each topic. Null before the first call of `record`. A topic that is not in the map was
   * created after that call.
   */
  #counts: Map<string, number> | null = null;
  /** The topics whose partition counts `checkCommits` has not checked yet. */
  readonly #unchecked = new Set<string>();
  /**
   * The partitions that count as added later only because their leaders did not respond, by {@link keyOf}. Each has a
   * function that repeats the look-up.
   */
  readonly #secondLooks = new Map<string, TopicPartition & Pick<StartEvidence, 'provesOld'>>();
  #hasCommitted = false;
  #hasClaimed = false;

  constructor(config: ResolvedConfig, cluster: Cluster) {
    const { 'auto.offset.reset': reset, 'group.membership': membership } = config;
    // With `auto.offset.reset=none`, an added partition gets no committed offset. In a coordinator group, only this
    // member's report then tells a later owner that uses `largest` to consume it from the beginning.
    const mayReport = membership !== 'zookeeper' && membership !== 'none';
    this.isNeeded = reset === 'none' ? mayReport : reset !== 'smallest';
    this.#config = config;
    this.#cluster = cluster;
  }

  /** True once this member has received an assignment. Its partition counts then take priority over a new member's. */
  get hasClaimed(): boolean {
    return this.#hasClaimed;
  }

  /** True if partition counts are needed, but `record` has not stored any yet. */
  get isUnrecorded(): boolean {
    return this.isNeeded && this.#counts === null;
  }

  /**
   * Records the current partition counts. The first call records all topics; later calls add only the topics in
   * `named`, and retry topics that could not be described. Must be called before each claim of partitions.
   */
  async record(
    { topics, named }: { readonly topics: Iterable<string>; readonly named: Iterable<string> },
    signal: AbortSignal,
  ): Promise<void> {
    if (!this.isNeeded) return;
    const isOpen = (topic: string): boolean => (this.#counts?.get(topic) ?? UNDESCRIBED) === UNDESCRIBED;
    const first = [...topics].filter((topic) => this.#counts?.has(topic) !== false);
    const open = new Set([...first, ...named].filter(isOpen));
    const found = await this.#cluster.partitionsOf(open, signal);
    this.#counts ??= new Map();
    // Filter again: a migrating connector has two memberships, and the other one may have recorded a topic meanwhile.
    for (const topic of [...open].filter(isOpen)) {
      const ids = found.get(topic);
      const isDescribed = ids !== undefined && !ConnectorError.is(ids);
      this.#counts.set(topic, isDescribed ? ids.length : UNDESCRIBED);
      if (isDescribed) this.#unchecked.add(topic);
    }
  }

  /**
   * Lowers newly recorded partition counts if the group's commits show that it began with fewer partitions. Call it
   * before joining, because afterwards the first commits of a new group look like commits of an earlier run. Rejects if
   * the offset store is unavailable.
   *
   * @param partlyRead - topics of which the application consumes only selected partitions. Missing commits prove
   *   nothing for these topics.
   */
  async checkCommits(
    store: Pick<OffsetStore, 'read' | 'mayHaveCopies'>,
    signal: AbortSignal,
    partlyRead?: ReadonlySet<string>,
  ): Promise<void> {
    const counts = this.countsOf([...this.#unchecked]);
    for (const [topic, count] of await this.beforeCommits(counts, store, signal, partlyRead)) {
      if (this.#unchecked.delete(topic)) this.lower(topic, count);
    }
  }

  /**
   * Derives from the group's commits how many partitions each topic had when the group consumed it. If a topic has
   * committed offsets, a partition without one counts as added later, unless it or a higher partition has messages
   * older than those commits. That exception is needed because kafkajs, librdkafka and manual commits skip idle
   * partitions. Topics whose offsets cannot be read yet are omitted from the result.
   */
  async beforeCommits(
    counts: PartitionCounts,
    store: Pick<OffsetStore, 'read' | 'mayHaveCopies'>,
    signal: AbortSignal,
    partlyRead?: ReadonlySet<string>,
  ): Promise<PartitionCounts> {
    const topics = Array.from(counts, ([topic, count]) => ({
      topic,
      count,
      partitions: Array.from({ length: count === UNDESCRIBED ? 0 : count }, (_, partition) => ({
        topic,
        partition,
      })),
    }));
    const all = topics.flatMap(({ partitions }) => partitions);
    if (all.length === 0) return counts;
    const offsets = await store.read(all, signal);
    const { 'metadata.max.age.ms': maxAgeMs, 'session.timeout.ms': sessionMs } = this.#config;
    const waitMs = Math.min(MAX_LOOK_UP_MS, sessionMs / 2, this.#config['max.poll.interval.ms'] / 2);
    const before = new Map<string, number>();
    await untilAnyAborted([signal], (ending) => {
      // Each topic adds a few abort listeners, which is not a leak.
      setMaxListeners(Infinity, ending);
      const { mayHaveCopies = false } = store;
      const search = {
        cluster: this.#cluster,
        maxAgeMs,
        mayHaveCopies,
        deadline: new Deadline(waitMs, ending),
      };
      return Promise.all(
        topics.map(async ({ topic, count, partitions }) => {
          const rows = partitions.map((at) => ({ at, stored: offsets.get(keyOf(at)) ?? null }));
          if (rows.every(({ stored }) => stored === null || isUnknown(stored))) {
            if (rows.every(({ stored }) => stored === null)) before.set(topic, count);
            return;
          }
          this.#hasCommitted = true;
          if (partlyRead?.has(topic) === true) {
            before.set(topic, count);
            return;
          }
          const committed = rows.flatMap(({ at, stored }) =>
            isPosition(stored) ? { ...stored, ...at } : [],
          );
          const missing = rows.flatMap(({ at, stored }) => (stored === null || isUnknown(stored) ? at : []));
          const provesOld = secondLook(committed, search);
          const onUnanswered = (at: TopicPartition): void => {
            if (missing.includes(at))
              this.#secondLooks.set(keyOf(at), { ...at, provesOld: (later) => provesOld(at, later) });
          };
          const older = new Set(await olderThanCommits(missing, committed, { ...search, onUnanswered }));
          before.set(topic, missing[missing.findLastIndex((at) => older.has(at)) + 1]?.partition ?? count);
        }),
      );
    });
    return before;
  }

  /**
   * Returns the recorded partition counts of these topics, or an empty map if nothing is recorded. A recreated topic
   * has the count 0, because all its partitions are new.
   */
  countsOf(topics: readonly string[]): PartitionCounts {
    const counts = this.#counts;
    if (counts === null) return new Map();
    const isRecreated = (topic: string): boolean => this.#cluster.metadata.topic(topic).identity.isRecreated;
    return new Map(topics.map((topic) => [topic, isRecreated(topic) ? 0 : (counts.get(topic) ?? 0)]));
  }

  /**
   * Lowers the recorded count, given proof that the group already consumed the topic when it had only `count`
   * partitions.
   */
  lower(topic: string, count: number): void {
    if (count < (this.#counts?.get(topic) ?? 0)) this.#counts?.set(topic, count);
  }

  /**
   * Merges in the partition counts of other members. They can raise this member's counts only before its first
   * assignment.
   */
  adopt(counts: PartitionCounts): void {
    for (const [topic, count] of counts) {
      if (this.#hasClaimed) this.lower(topic, count);
      else if (count !== UNDESCRIBED) this.#counts?.set(topic, count);
    }
  }

  /**
   * Accepts that the partitions beyond these counts were added later, because an older member has seen that happen.
   * Cancels the pending timestamp look-ups for those partitions.
   */
  confirm(counts: PartitionCounts): void {
    for (const [key, { topic, partition }] of this.#secondLooks)
      if (partition >= (counts.get(topic) ?? UNDESCRIBED)) this.#secondLooks.delete(key);
  }

  claimed(): void {
    this.#hasClaimed = true;
  }

  evidenceFor({ topic, partition }: TopicPartition): StartEvidence {
    const isAdded = this.#counts !== null && partition >= (this.#counts.get(topic) ?? 0);
    return {
      isAdded,
      provesOld: this.#secondLooks.get(keyOf({ topic, partition }))?.provesOld,
      hasCommitted: this.#hasCommitted,
    };
  }

  /**
   * Forgets topics that the application has unsubscribed from. If it subscribes again, they are treated as on a fresh
   * start.
   */
  forgetTopics(topics: ReadonlySet<string>): void {
    for (const topic of topics) {
      this.#counts?.delete(topic);
      this.#unchecked.delete(topic);
      this.#cluster.metadata.topic(topic).identity.forgetRecreation();
    }
    for (const [key, { topic }] of this.#secondLooks) if (topics.has(topic)) this.#secondLooks.delete(key);
  }

  /** Forgets everything. Called when the cluster was replaced. */
  forget(): void {
    this.#counts = null;
    this.#unchecked.clear();
    this.#secondLooks.clear();
    this.#hasCommitted = this.#hasClaimed = false;
  }
}

/**
 * Returns true if the store could not say whether the partition has an offset. An offset that is invalid, or part of an
 * open transaction, is known to exist.
 */
function isUnknown(stored: unknown): boolean {
  return (
    ConnectorError.is(stored) && isPending(stored) && stored.context.brokerCode !== UNSTABLE_OFFSET_COMMIT
  );
}
