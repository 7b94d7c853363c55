import { setMaxListeners } from 'node:events';

import type { Cluster } from '../../../cluster/Cluster';
import { ConnectorError } from '../../../common/errors';
import { groupBy } from '../../../common/groupBy';
import { keyOf } from '../../../common/partitionNames';
import type { TopicPartition } from '../../../common/types';
import { untilAnyAborted } from '../../../common/signals';
import type { Context } from '../../../config/Context';
import { isPosition, type OffsetStore, type StoredPositions } from '../../../offsets/OffsetStore';
import {
  decodeReport,
  encodeReport,
  mergeReports,
  type KnownPartitions,
  type PartitionReport,
} from './knownPartitions';
import type { WantedTopics } from './MemberSubscription';
import { olderThanCommits } from './olderThanCommits';
import { rebalanceTimeoutOf } from './rebalanceTimeout';

const NONE: ReadonlySet<string> = new Set();
const NO_REPORT = Buffer.alloc(0);
/** The whole group waits while its leader looks up the age of partitions. */
const MAX_LOOK_UP_MS = 5_000;

/**
 * Finds the partitions that were created while the group was running. It notices them some time after their first messages, which
 * nobody would read with `auto.offset.reset=largest`. So they are read from their first message.
 *
 * Each member knows which partitions there were when it started. It tells the leader when it joins, and the leader passes on what
 * the oldest of them knows, so that a member that has just started gets it right, too. Leaders of other kinds ignore this, and groups
 * with `group.protocol=consumer` have none; then each member uses what it knows itself.
 */
export class NewPartitions {
  readonly #context: Context;
  readonly #cluster: Cluster;
  readonly #store: OffsetStore;
  /** Null before `recordExisting`, and if all partitions start at their first message anyway. */
  #known: KnownPartitions | null = null;
  /** The topics that this member has ever named. One that it adds again may have got new partitions meanwhile. */
  readonly #named = new Set<string>();
  #hasJoinedBefore = false;

  constructor(context: Context, cluster: Cluster, store: OffsetStore) {
    this.#context = context;
    this.#cluster = cluster;
    this.#store = store;
  }

  /** Whether the next `recordExisting` is the first. */
  get isUnrecorded(): boolean {
    return this.#known === null && this.#context.config['auto.offset.reset'] !== 'smallest';
  }

  /** Must be called before each join. Records the partitions of the first topics, and of those that were named since. */
  async recordExisting({ topics, named }: Pick<WantedTopics, 'topics' | 'named'>): Promise<void> {
    if (this.#context.config['auto.offset.reset'] === 'smallest') return;
    const added = named.filter((topic) => !this.#named.has(topic));
    const unknown = this.#known === null ? new Set([...topics, ...added]) : added;
    if (this.#known === null || added.length > 0) {
      const found = await this.#cluster.partitionsOf(unknown, this.#context.signal);
      const known = new Map(this.#known);
      // What cannot be described does not count as new.
      for (const [topic, ids] of found)
        known.set(topic, ConnectorError.is(ids) ? Number.MAX_SAFE_INTEGER : ids.length);
      this.#known = known;
    }
    for (const topic of added) this.#named.add(topic);
  }

  /**
   * Without the help of a leader: finds the partitions that were added before this member started, and have no offset yet.
   *
   * @param reports - those of all members, if the coordinator shows them
   */
  async recallAdded(reports: readonly Buffer[] = []): Promise<void> {
    if (this.#known === null) return;
    const others = reports.flatMap((bytes) => decodeReport(bytes) ?? []);
    const own = { known: this.#known, hasJoinedBefore: false };
    this.#known = (await this.#merge([...others, own])).known;
  }

  /** The cluster was replaced, so the group starts anew. */
  forget(): void {
    this.#known = null;
    this.#named.clear();
    this.#hasJoinedBefore = false;
  }

  /** What this member tells the leader. */
  report(topics: readonly string[]): Buffer {
    const known = this.#known;
    if (known === null) return NO_REPORT;
    // All partitions of a topic that was created again are new.
    const countOf = (topic: string): number =>
      this.#cluster.metadata.topic(topic).identity.isRecreated ? 0 : (known.get(topic) ?? 0);
    const ofTopics = new Map(topics.map((topic) => [topic, countOf(topic)]));
    return encodeReport({ known: ofTopics, hasJoinedBefore: this.#hasJoinedBefore });
  }

  /**
   * As the leader: what to tell the members that would start a partition at the wrong place, by member id. The others are told nothing,
   * because brokers refuse consumers with `group.protocol=consumer` while any assignment of the group has user data.
   */
  async corrections(
    userData: ReadonlyMap<string, Buffer>,
    existing: ReadonlyMap<string, readonly number[]>,
  ): Promise<ReadonlyMap<string, Buffer>> {
    // The group waits, and may be large. Most of its members send the same report.
    const alike = groupBy(userData, ([, bytes]) => bytes.toString('latin1')).values();
    const reports = [...alike].flatMap((members) => {
      const report = decodeReport(members[0][1]);
      return report === null ? [] : [{ memberIds: members.map(([memberId]) => memberId), ...report }];
    });
    const merged = await this.#merge(reports);
    const disagrees = ({ known }: PartitionReport, at: TopicPartition): boolean =>
      known.has(at.topic) && isNew(at, known) !== isNew(at, merged.known);
    const disputed = await this.#withoutOffset(
      [...existing].flatMap(([topic, ids]) => {
        const counts = [merged, ...reports].flatMap(({ known }) => known.get(topic) ?? []);
        const [from, to] = [Math.min(...counts), Math.max(...counts)];
        return ids.filter((id) => id >= from && id < to).map((partition) => ({ topic, partition }));
      }),
    );
    const outdated = reports.filter((report) => disputed.some((at) => disagrees(report, at)));
    const correction = encodeReport(merged);
    return new Map(outdated.flatMap(({ memberIds }) => memberIds.map((id) => [id, correction])));
  }

  /** As a static leader that has restarted: partitions that it had not assigned were added while it was away. */
  inherit(assigned: ReadonlyMap<string, readonly number[]>): void {
    if (this.#known === null) return;
    this.#known = new Map(
      Array.from(this.#known, ([topic, count]) => {
        const before = assigned.get(topic)?.length ?? 0;
        // A topic without any may be an old one that the group did not subscribe to.
        return [topic, before === 0 ? count : Math.min(before, count)];
      }),
    );
  }

  /** What the leader has told this member. */
  adopt(report: Buffer): void {
    const adopted = decodeReport(report);
    if (this.#known !== null && adopted !== null) this.#known = new Map([...this.#known, ...adopted.known]);
    this.#hasJoinedBefore = true;
  }

  /** The new ones among these partitions, by {@link keyOf}. A partition with a stored offset continues there. */
  among(partitions: readonly TopicPartition[], offsets: StoredPositions): ReadonlySet<string> {
    const known = this.#known;
    if (known === null) return NONE;
    return new Set(
      partitions.filter((at) => !isPosition(offsets.get(keyOf(at))) && isNew(at, known)).map(keyOf),
    );
  }

  /** What all members together know. */
  async #merge(reports: readonly PartitionReport[]): Promise<PartitionReport> {
    const { logger } = this.#context;
    const merged = mergeReports(reports);
    if (merged.hasJoinedBefore) return merged;
    try {
      return { ...merged, known: await this.#knownBefore(merged.known) };
    } catch (error) {
      logger.info('partitions that were added while the group had no members cannot be found', { error });
      return merged;
    }
  }

  /** All of them if the offsets cannot be read. */
  async #withoutOffset(partitions: readonly TopicPartition[]): Promise<readonly TopicPartition[]> {
    if (partitions.length === 0) return partitions;
    const offsets = await this.#store.read(partitions, this.#context.signal).catch(() => null);
    return partitions.filter((at) => !isPosition(offsets?.get(keyOf(at))));
  }

  /**
   * No member has been here before, but the group may have. Partitions after the last one with an offset were created since,
   * unless they have older messages: kafkajs and librdkafka commit only partitions from which they have read a message.
   */
  async #knownBefore(known: KnownPartitions): Promise<KnownPartitions> {
    const isDescribed = (count: number): boolean => count > 0 && count < Number.MAX_SAFE_INTEGER;
    const partitions = [...known].flatMap(([topic, count]) =>
      isDescribed(count) ? Array.from({ length: count }, (_, partition) => ({ topic, partition })) : [],
    );
    if (partitions.length === 0) return known;
    const offsets = await this.#store.read(partitions, this.#context.signal);
    const { config, signal } = this.#context;
    const late = AbortSignal.timeout(Math.min(MAX_LOOK_UP_MS, Math.floor(rebalanceTimeoutOf(config) / 2)));
    const before = new Map(known);
    await untilAnyAborted([signal, late], (ending) => {
      setMaxListeners(Infinity, ending); // some per topic, which is not a leak
      const search = { cluster: this.#cluster, maxAgeMs: config['metadata.max.age.ms'], signal: ending };
      return Promise.all(
        Array.from(
          groupBy(partitions, ({ topic }) => topic),
          async ([topic, ofTopic]) => {
            const committed = ofTopic.flatMap((at) => {
              const stored = offsets.get(keyOf(at));
              return isPosition(stored) ? [{ ...stored, ...at }] : [];
            });
            const last = committed.at(-1)?.partition;
            if (last === undefined) return;
            const older = await olderThanCommits(ofTopic.slice(last + 1), committed, search);
            before.set(topic, older.reduce((max, { partition }) => Math.max(max, partition), last) + 1);
          },
        ),
      );
    });
    return before;
  }
}

function isNew({ topic, partition }: TopicPartition, known: KnownPartitions): boolean {
  return partition >= (known.get(topic) ?? 0);
}
