import { setMaxListeners } from 'node:events';

import type { Cluster } from '../cluster/Cluster';
import { Deadline } from '../common/Deadline';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import { untilAnyAborted } from '../common/signals';
import type { TopicPartition } from '../common/types';
import type { ResolvedConfig } from '../config/configTable';
import { UNSTABLE_OFFSET_COMMIT } from '../kafka/protocol/errorCodes';
import { isPending, isCommittedOffset, type OffsetStore } from '../offsets/OffsetStore';
import type { StartEvidence } from '../stream/partition/startOf';
import { olderThanCommits, secondLook } from './olderThanCommits';

/**
 * How many partitions each topic had when the group began to consume it. Partitions with higher ids were added later.
 */
export type PartitionCounts = ReadonlyMap<string, number>;

/**
 * The placeholder for a topic's partition count while its metadata is unavailable. A partition counts as newly added if
 * its id is at least the recorded count. With this huge count, no partition does.
 */
const UNDESCRIBED = Number.MAX_SAFE_INTEGER;
/**
 * The timeout for finding out whether partitions existed before the group's last commit. It is short because the
 * rebalance waits for the result.
 */
const MAX_LOOK_UP_MS = 5_000;

/**
 * Records which partitions already existed when the group began to consume each topic. Any partition that was added
 * later must be consumed from its beginning. Producers may write to such a partition before the members notice it, and
 * `auto.offset.reset` would skip those messages.
 *
 * At first, the record holds the partitions that exist when this member starts. It is corrected if committed offsets or
 * other members show that the group began earlier, when a topic had fewer partitions. One instance lasts for the life
 * of the connector, across sessions, drivers and migration phases.
 */
export class PreexistingPartitions {
  /**
   * True if this member must record each topic's partition count at startup, to recognise partitions that are added
   * later. The counts are needed if `auto.offset.reset` could skip the first messages of an added partition. They are
   * also needed if other members may rely on them.
   */
  readonly isNeeded: boolean;
  readonly #config: ResolvedConfig;
  readonly #cluster: Cluster;
  /**
   * The partition count of each topic. Null before the first call of `record`. A topic that is not in the map is
   * treated as created after that call, so all its partitions count as added.
   */
  #counts: Map<string, number> | null = null;
  /** The topics whose partition counts `checkCommits` has not checked yet. */
  readonly #unchecked = new Set<string>();
  /**
   * The partitions whose age could not be checked, by {@link keyOf}. The check asks the partition's leader for message
   * timestamps, to see whether the partition is older than the group's last commit. If the leader does not respond, the
   * partition counts as newly added for now, and is stored here. `provesOld` repeats the check.
   */
  readonly #secondLooks = new Map<string, TopicPartition & Pick<StartEvidence, 'provesOld'>>();
  #hasCommitted = false;
  #hasClaimed = false;

  constructor(config: ResolvedConfig, cluster: Cluster) {
    const { 'auto.offset.reset': reset, 'group.membership': membership } = config;
    // With `auto.offset.reset=none`, this member has no use for the partition counts itself. In a coordinator group, it
    // still records them, to report them to the other members. One of those may have `auto.offset.reset=largest`, and
    // needs the counts to start an added partition at its beginning.
    const mayReport = membership !== 'zookeeper' && membership !== 'none';
    this.isNeeded = reset === 'none' ? mayReport : reset !== 'smallest';
    this.#config = config;
    this.#cluster = cluster;
  }

  /**
   * True once this member has received an assignment. From then on, other members' reports can lower this member's
   * recorded partition counts, but no longer raise them.
   */
  get hasClaimed(): boolean {
    return this.#hasClaimed;
  }

  /** True if partition counts are needed, but `record` has not stored any yet. */
  get isUnrecorded(): boolean {
    return this.isNeeded && this.#counts === null;
  }

  /**
   * Records how many partitions the topics have now. Must be called before each assignment of partitions to this
   * member.
   *
   * The first call records all of `topics`. Later calls add only the topics that the member subscribes to by name
   * (`named`). Later calls also retry any topic whose metadata was unavailable before.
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
    // Check again which topics are unrecorded. A migrating connector is a member of two groups that share this object,
    // so a concurrent call may have recorded a topic during the `await`.
    for (const topic of [...open].filter(isOpen)) {
      const ids = found.get(topic);
      const isDescribed = ids !== undefined && !ConnectorError.is(ids);
      this.#counts.set(topic, isDescribed ? ids.length : UNDESCRIBED);
      if (isDescribed) this.#unchecked.add(topic);
    }
  }

  /**
   * Checks newly recorded partition counts against the group's committed offsets. A count is lowered if the offsets
   * show that the topic had fewer partitions when the group began to consume it. Rejects if the offset store is
   * unavailable.
   *
   * Call this before joining the group. Once a brand-new group is running, its first commits could be mistaken for
   * offsets from an earlier run of the group.
   *
   * @param partlyRead - topics of which the application consumes only selected partitions. In these topics, a partition
   *   without a committed offset is no sign that the partition was added later.
   */
  async checkCommits(
    store: Pick<OffsetStore, 'read' | 'mayComeFromZookeeper'>,
    signal: AbortSignal,
    partlyRead?: ReadonlySet<string>,
  ): Promise<void> {
    const counts = this.countsOf([...this.#unchecked]);
    for (const [topic, count] of await this.#beforeCommits(counts, store, signal, partlyRead)) {
      if (this.#unchecked.delete(topic)) this.lower(topic, count);
    }
  }

  /**
   * Estimates how many partitions each topic had when the group last consumed it. A topic is omitted from the result if
   * its committed offsets cannot be read yet.
   *
   * Suppose that partitions 0 to 2 have committed offsets, and 3 to 5 have none. Then 3 to 5 were probably added later,
   * and the result is 3. But they may just have been idle: kafkajs, librdkafka and applications that commit manually
   * store no offset for idle partitions. So message timestamps are checked too. If partition 4 has messages from before
   * the group's last commit, then 0 to 4 already existed, and the result is 5.
   */
  async #beforeCommits(
    counts: PartitionCounts,
    store: Pick<OffsetStore, 'read' | 'mayComeFromZookeeper'>,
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
      const { mayComeFromZookeeper = false } = store;
      const search = {
        cluster: this.#cluster,
        maxAgeMs,
        mayComeFromZookeeper,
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
            isCommittedOffset(stored) ? { ...stored, ...at } : [],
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
   * Returns how many partitions each of these topics had when the group began to consume it. A recreated topic has the
   * count 0, because all its partitions are new. Returns an empty map if nothing has been recorded yet.
   */
  countsOf(topics: readonly string[]): PartitionCounts {
    const counts = this.#counts;
    if (counts === null) return new Map();
    const isRecreated = (topic: string): boolean => this.#cluster.metadata.topic(topic).identity.isRecreated;
    return new Map(topics.map((topic) => [topic, isRecreated(topic) ? 0 : (counts.get(topic) ?? 0)]));
  }

  /**
   * Lowers the recorded number of partitions that the topic originally had. Call this when there is proof that the
   * group was already consuming the topic while the topic had only `count` partitions.
   */
  lower(topic: string, count: number): void {
    if (count < (this.#counts?.get(topic) ?? 0)) this.#counts?.set(topic, count);
  }

  /**
   * Takes over other members' reports of how many partitions each topic had when the group began to consume it. Before
   * this member's first assignment, a reported count replaces the recorded count. Afterwards, a reported count is used
   * only if it is lower.
   */
  adopt(counts: PartitionCounts): void {
    for (const [topic, count] of counts) {
      if (this.#hasClaimed) this.lower(topic, count);
      else if (count !== UNDESCRIBED) this.#counts?.set(topic, count);
    }
  }

  /**
   * Called when it is certain which partitions were added after the group began to consume their topic. Their age no
   * longer needs to be checked with message timestamps, so this method drops any such checks that are pending.
   *
   * @param counts - how many partitions each topic originally had. With a count of 3, partitions 3 and up were added.
   *   The counts must be certain, for example because an older member saw the partitions appear.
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
 * Returns true if the offset store could not say whether the partition has a committed offset. Returns false for an
 * invalid offset, or for an offset in an open transaction. Those offsets cannot be used, but they are known to exist.
 */
function isUnknown(stored: unknown): boolean {
  return (
    ConnectorError.is(stored) && isPending(stored) && stored.context.brokerCode !== UNSTABLE_OFFSET_COMMIT
  );
}
