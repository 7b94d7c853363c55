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

/** How many partitions each topic had when the group began to read it. Those with higher numbers were added since. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** The count of a topic that the brokers have not described yet. None of its partitions is new. */
const UNDESCRIBED = Number.MAX_SAFE_INTEGER;
/** A rebalance waits while the age of partitions is looked up. */
const MAX_LOOK_UP_MS = 5_000;

/**
 * A connector's record of the partitions that existed when its group began to read each topic. Members notice a later
 * partition only after its first messages, which `auto.offset.reset` would skip.
 *
 * It begins with what this member finds at its own start. The group's commits and other members may show that the group
 * began earlier. It outlasts sessions, drivers and the sides of a migration.
 */
export class OldPartitions {
  /** Whether `auto.offset.reset` can skip messages, or other members need the counts. Otherwise nothing is recorded. */
  readonly isNeeded: boolean;
  readonly #config: ResolvedConfig;
  readonly #cluster: Cluster;
  /** Null before the first `record`. A topic that is missing has appeared since. */
  #counts: Map<string, number> | null = null;
  /** The topics whose counts have not been compared with the group's commits yet. */
  readonly #unchecked = new Set<string>();
  /** For partitions that count as added only because their leaders did not respond, by {@link keyOf}. */
  readonly #secondLooks = new Map<string, TopicPartition & Pick<StartEvidence, 'provesOld'>>();
  #hasCommitted = false;
  #hasClaimed = false;

  constructor(config: ResolvedConfig, cluster: Cluster) {
    const { 'auto.offset.reset': reset, 'group.membership': membership } = config;
    // With `none`, an added partition gets no offset. Only this member's report tells a successor with `largest` to read it.
    const mayReport = membership !== 'zookeeper' && membership !== 'none';
    this.isNeeded = reset === 'none' ? mayReport : reset !== 'smallest';
    this.#config = config;
    this.#cluster = cluster;
  }

  /** Whether this member has taken part in an assignment. Its counts then outweigh those of a new one. */
  get hasClaimed(): boolean {
    return this.#hasClaimed;
  }

  /** Whether the next `record` is the first. */
  get isUnrecorded(): boolean {
    return this.isNeeded && this.#counts === null;
  }

  /**
   * Must be called before each claim. Counts the partitions of the first topics, and of those that were named since.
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
    // The other side of a migration may have been quicker.
    for (const topic of [...open].filter(isOpen)) {
      const ids = found.get(topic);
      const isDescribed = ids !== undefined && !ConnectorError.is(ids);
      this.#counts.set(topic, isDescribed ? ids.length : UNDESCRIBED);
      if (isDescribed) this.#unchecked.add(topic);
    }
  }

  /**
   * Lowers the new counts to what the group's commits show. It should precede the join: after that, the first commits of a new
   * group look like those of an earlier run. Rejects if the store is unavailable.
   *
   * @param partlyRead - topics of which the application selects partitions. Their commits say nothing about the others.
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
   * In a topic with offsets, a partition without one was added, unless it or a later one has older messages: kafkajs, librdkafka
   * and manual commits leave out quiet partitions. The result lacks the topics whose offsets cannot be read yet.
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
      setMaxListeners(Infinity, ending); // some per topic, which is not a leak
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

  /** Empty if nothing is recorded. All partitions of a topic that was created again are new. */
  countsOf(topics: readonly string[]): PartitionCounts {
    const counts = this.#counts;
    if (counts === null) return new Map();
    const isRecreated = (topic: string): boolean => this.#cluster.metadata.topic(topic).identity.isRecreated;
    return new Map(topics.map((topic) => [topic, isRecreated(topic) ? 0 : (counts.get(topic) ?? 0)]));
  }

  /** The group has read the topic when it had only this many partitions. */
  lower(topic: string, count: number): void {
    if (count < (this.#counts?.get(topic) ?? 0)) this.#counts?.set(topic, count);
  }

  /** Takes the counts of the other members. Only a new member lets them raise its own. */
  adopt(counts: PartitionCounts): void {
    for (const [topic, count] of counts) {
      if (this.#hasClaimed) this.lower(topic, count);
      else if (count !== UNDESCRIBED) this.#counts?.set(topic, count);
    }
  }

  /** An older member has seen partitions being added beyond these counts. That outweighs the timestamps of their messages. */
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

  /** The application has given up these topics. If it adds one again, this member knows no more than a new one would. */
  forgetTopics(topics: ReadonlySet<string>): void {
    for (const topic of topics) {
      this.#counts?.delete(topic);
      this.#unchecked.delete(topic);
      this.#cluster.metadata.topic(topic).identity.forgetRecreation();
    }
    for (const [key, { topic }] of this.#secondLooks) if (topics.has(topic)) this.#secondLooks.delete(key);
  }

  /** The cluster was replaced, so the group starts anew. */
  forget(): void {
    this.#counts = null;
    this.#unchecked.clear();
    this.#secondLooks.clear();
    this.#hasCommitted = this.#hasClaimed = false;
  }
}

/** Whether the store has not said if there is an offset. One that is invalid, or in an open transaction, is there. */
function isUnknown(stored: unknown): boolean {
  return (
    ConnectorError.is(stored) && isPending(stored) && stored.context.brokerCode !== UNSTABLE_OFFSET_COMMIT
  );
}
