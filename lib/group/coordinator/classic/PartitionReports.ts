import { groupBy } from '../../../common/groupBy';
import { keyOf } from '../../../common/partitionNames';
import type { TopicPartition } from '../../../common/types';
import type { Context } from '../../../config/Context';
import { isPosition, type OffsetStore } from '../../../offsets/OffsetStore';
import type { OldPartitions, PartitionCounts } from '../../OldPartitions';
import { decodeReport, encodeReport, mergeReports, type PartitionReport } from './knownPartitions';

/**
 * Shares `OldPartitions` in a classic group. Each member tells the leader its counts when it joins, and the leader passes on what the
 * oldest of them knows. Leaders of other clients ignore this; then each member uses what it knows itself.
 */
export class PartitionReports {
  readonly #context: Context;
  readonly #old: OldPartitions;
  readonly #store: OffsetStore;
  /** Those of this member's last report. */
  #topics: ReadonlySet<string> = new Set();

  constructor(context: Context, old: OldPartitions, store: OffsetStore) {
    this.#context = context;
    this.#old = old;
    this.#store = store;
  }

  /** What this member tells the leader. */
  report(topics: readonly string[]): Buffer {
    this.#topics = new Set(topics);
    return encodeReport({ known: this.#old.countsOf(topics), hasJoinedBefore: this.#old.hasClaimed });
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
    // A topic without any may be an old one that the group did not subscribe to.
    const counts = new Map(
      [...assigned].flatMap(([topic, { length }]) => (length > 0 ? [[topic, length]] : [])),
    );
    for (const [topic, count] of counts) this.#old.lower(topic, count);
    this.#old.confirm(counts);
  }

  /** Takes what the leader has told this member, or the reports of all members. */
  adopt(reports: readonly Buffer[]): void {
    const { known, hasJoinedBefore } = mergeReports(reports.flatMap((bytes) => decodeReport(bytes) ?? []));
    // After its first claim, the older member may be this one.
    if (hasJoinedBefore && !this.#old.hasClaimed) this.#old.confirm(known);
    this.#old.adopt(new Map([...known].filter(([topic]) => this.#topics.has(topic))));
  }

  /** What all members together know. New members of earlier releases leave it to the leader to check the commits. */
  async #merge(reports: readonly PartitionReport[]): Promise<PartitionReport> {
    const merged = mergeReports(reports);
    const isChecked = (topic: string): boolean =>
      (this.#old.isNeeded && this.#topics.has(topic)) ||
      reports.some(({ known, hasJoinedBefore }) => hasJoinedBefore && known.has(topic));
    const unchecked = new Map([...merged.known].filter(([topic]) => !isChecked(topic)));
    const checked = await this.#old.beforeCommits(unchecked, this.#store, this.#context.signal);
    return { ...merged, known: new Map([...merged.known, ...checked]) };
  }

  /** All of them if the offsets cannot be read. */
  async #withoutOffset(partitions: readonly TopicPartition[]): Promise<readonly TopicPartition[]> {
    if (partitions.length === 0) return partitions;
    const offsets = await this.#store.read(partitions, this.#context.signal).catch(() => null);
    return partitions.filter((at) => !isPosition(offsets?.get(keyOf(at))));
  }
}

function isNew({ topic, partition }: TopicPartition, known: PartitionCounts): boolean {
  return partition >= (known.get(topic) ?? 0);
}
