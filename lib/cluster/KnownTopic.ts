import type { MonotonicMs } from '../common/delay';
import { NONE, UNKNOWN_TOPIC_OR_PARTITION } from '../kafka/protocol/errorCodes';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import type { PartitionMetadata, TopicMetadata } from '../kafka/protocol/metadata';
import { TopicIdentity } from './TopicIdentity';

/** A broker that has just started may know no topics. So one that we knew counts as deleted only after this time. */
const DELETED_AFTER_MS = 3_000;
/** A lagging broker may report an id that we have never seen. If no other broker responds, it counts after this time. */
const UNCONFIRMED_ID_MS = 3_000;
const MAX_FORMER_IDS = 8;
/** If all brokers insist on older metadata for this long, it is we who are wrong. */
const OVERRULED_AFTER_MS = 10_000;

/** What several brokers say about a topic. */
export interface TopicReports {
  /** One per broker; undefined if it does not list the topic. */
  readonly reports: readonly (TopicMetadata | undefined)[];
  /** Whether all brokers that were asked have responded. */
  readonly isComplete: boolean;
  /** Whether ZooKeeper shows that it is still the topic that we knew. */
  readonly hasSameNode: boolean;
  /** In KRaft mode, a topic never changes its id. */
  readonly isKraft: boolean;
  /** Whether the brokers know no topic at all, which says nothing about this one. */
  readonly isStarting?: boolean;
}

/** What the user should know of an update. */
export type TopicChange = 'recreated' | 'new id' | null;

/** What this client believes about the topic with one name. Any broker may lag behind, so no single report decides. */
export class KnownTopic {
  identity = new TopicIdentity();
  /** As in the last update: NONE, UNKNOWN_TOPIC_OR_PARTITION, or why the brokers do not describe it. */
  errorCode = UNKNOWN_TOPIC_OR_PARTITION;
  /** By id. They stay until the topic counts as deleted. */
  partitions: ReadonlyMap<number, PartitionMetadata> = new Map();
  /** The transaction that created its node in ZooKeeper; null if that is unknown. */
  createdBy: bigint | null = null;
  /** Whether it has taken a new id since that node was last seen. */
  hasNewId = false;
  /** Whether a broker has marked it as one of Kafka's own topics. */
  isInternal = false;
  /** Whether this client has read it, so that its changes matter to the user. */
  isRead = false;
  /** The newest leader epoch that we know of, by partition. Older metadata is ignored (KIP-320). */
  readonly #epochs = new Map<number, number>();
  /** The epochs that all brokers have denied, by partition. The positions that have them must not start the wait again. */
  #overruledEpochs: ReadonlyMap<number, number> = new Map();
  /** The ids that this name had before. A lagging broker may still report them. */
  #formerIds: readonly string[] = [];
  /** Since when the brokers have reported only other ids than ours. */
  #otherIdSinceMs: MonotonicMs | null = null;
  /** Since when the brokers have not known it. */
  #missingSinceMs: MonotonicMs | null = null;
  /** Since when all brokers have reported an older state than ours. */
  #contradictedSinceMs: MonotonicMs | null = null;

  /** For how long the brokers have not known it. */
  get missingMs(): number {
    return this.#missingSinceMs === null ? 0 : performance.now() - this.#missingSinceMs;
  }

  /** A position shows that the partition has reached this epoch. */
  expectEpoch(partition: number, epoch: number): void {
    if (epoch > (this.#overruledEpochs.get(partition) ?? NO_EPOCH)) this.#reachEpoch(partition, epoch);
  }

  /** Whether this is about a former leader. */
  isBehind({ id, leaderEpoch }: PartitionMetadata): boolean {
    return leaderEpoch !== NO_EPOCH && leaderEpoch < (this.#epochs.get(id) ?? NO_EPOCH);
  }

  /** Whether the report contradicts what we know, so that other brokers should be asked, too. */
  isContradictedBy(report: TopicMetadata | undefined): boolean {
    if (!isListed(report)) return this.partitions.size > 0;
    return this.#hasOtherId(report) || this.#isOlder(report);
  }

  update({ reports, isComplete, hasSameNode, isKraft, isStarting = false }: TopicReports): TopicChange {
    const present = reports.filter(isListed);
    const described = present.filter(({ partitions }) => partitions.length > 0);
    const [first] = described;
    this.isInternal ||= present.some(({ isInternal }) => isInternal);

    // 1. No broker describes it.
    if (first === undefined) {
      this.errorCode = present[0]?.errorCode ?? UNKNOWN_TOPIC_OR_PARTITION;
      if (isStarting) this.identity.expireConfirmation();
      else if (present.length === 0) this.markMissing();
      return null;
    }
    this.#missingSinceMs = null;
    this.identity.report('listed');

    // 2. Its id has changed, unless one broker still reports ours, or all report a former one.
    let change: TopicChange = null;
    if (described.every((report) => this.#hasOtherId(report))) {
      const next = this.#successorIn(described, isComplete);
      if (next === undefined) {
        this.errorCode = UNKNOWN_TOPIC_OR_PARTITION;
        this.identity.expireConfirmation();
        this.identity.report(this.#otherIdSinceMs !== null && !hasSameNode ? 'other id' : 'same topic');
        return null;
      }
      change = hasSameNode || (!isKraft && this.#continuesIn(next)) ? 'new id' : 'recreated';
      if (change === 'recreated') this.recreate(next.id);
      else {
        this.#replaceId(next.id);
        this.identity.id = next.id;
        this.hasNewId = true;
      }
    }
    this.#otherIdSinceMs = null;
    this.identity.report('same topic');
    const ours = described.filter((report) => !this.#hasOtherId(report));
    this.identity.id ??= ours.find(({ id }) => id !== null)?.id ?? null;
    this.errorCode = NONE;

    // 3. Take the newest state of each partition.
    if (ours.some((report) => !this.#isOlder(report))) this.#contradictedSinceMs = null;
    else if (this.#isOverruled(isComplete)) this.#forgetPartitions(new Map(this.#epochs));
    const newest = new Map(this.identity.id === null ? this.#stillListed(ours) : this.partitions);
    for (const partition of ours.flatMap(({ partitions }) => partitions)) {
      if (this.isBehind(partition) && newest.has(partition.id)) continue;
      newest.set(partition.id, partition);
      this.#reachEpoch(partition.id, partition.leaderEpoch);
    }
    this.partitions = newest;
    if (ours.length === reports.length) this.identity.report('confirmed');
    return change;
  }

  /** Another topic has taken its name. */
  recreate(id: string | null): void {
    this.#replaceId(id);
    this.identity.report('replaced');
    this.identity = new TopicIdentity(true);
    this.identity.id = id;
    this.createdBy = null;
    this.hasNewId = false;
    this.#forgetPartitions();
  }

  /** Nobody lists it. */
  markMissing(): void {
    this.identity.report('missing');
    this.#missingSinceMs ??= performance.now();
    // Without an id we cannot tell whether it comes back as a new topic, whose epochs start at 0.
    if (this.identity.id === null) this.#epochs.clear();
    if (this.missingMs < DELETED_AFTER_MS || this.partitions.size === 0) return;
    this.#forgetPartitions();
    this.identity.report('missing for long');
    // If it returns, its positions still count, but a partition without one is new.
    if (this.identity.id === null) this.identity.markRecreated();
  }

  #stillListed(reports: readonly TopicMetadata[]): [number, PartitionMetadata][] {
    const count = Math.max(...reports.map(({ partitions }) => partitions.length));
    return [...this.partitions].filter(([id]) => id < count);
  }

  /** The report with the id that counts from now on, if one does yet. */
  #successorIn(reports: readonly TopicMetadata[], isComplete: boolean): TopicMetadata | undefined {
    const next = reports.find(({ id }) => !this.#formerIds.includes(id ?? ''));
    if (next === undefined) return this.#isOverruled(isComplete) ? reports[0] : undefined;
    this.#otherIdSinceMs ??= performance.now();
    const isConfirmed = isComplete || reports.filter(({ id }) => id === next.id).length > 1;
    return isConfirmed || performance.now() - this.#otherIdSinceMs >= UNCONFIRMED_ID_MS ? next : undefined;
  }

  #replaceId(next: string | null): void {
    const ids = [...this.#formerIds, this.identity.id].filter((id) => id !== null);
    this.#formerIds = ids.filter((id) => id !== next).slice(-MAX_FORMER_IDS);
  }

  #reachEpoch(partition: number, epoch: number): void {
    if (epoch > (this.#epochs.get(partition) ?? NO_EPOCH)) this.#epochs.set(partition, epoch);
  }

  #forgetPartitions(overruledEpochs = new Map<number, number>()): void {
    this.#overruledEpochs = overruledEpochs;
    this.partitions = new Map();
    this.#epochs.clear();
    this.#contradictedSinceMs = null;
  }

  #hasOtherId({ id }: TopicMetadata): boolean {
    return id !== null && (id !== (this.identity.id ?? id) || this.#formerIds.includes(id));
  }

  /** A topic never loses partitions. But without an id, a smaller one that was created again looks the same. */
  #isOlder({ id, partitions }: TopicMetadata): boolean {
    const hasFewer = id !== null && partitions.length > 0 && partitions.length < this.partitions.size;
    return hasFewer || partitions.some((partition) => this.isBehind(partition));
  }

  /**
   * Old tools remove the id from ZooKeeper when they reassign partitions, and the next controller then makes up a new one
   * (KAFKA-14190). The epochs of such a topic go on, while those of a new one start again.
   */
  #continuesIn(report: TopicMetadata): boolean {
    return [...this.partitions.values()].some(({ leaderEpoch }) => leaderEpoch > 0) && !this.#isOlder(report);
  }

  /** A broker that has not responded may be the one that agrees with us. */
  #isOverruled(isComplete: boolean): boolean {
    this.#contradictedSinceMs = isComplete ? (this.#contradictedSinceMs ?? performance.now()) : null;
    return performance.now() - (this.#contradictedSinceMs ?? Infinity) >= OVERRULED_AFTER_MS;
  }
}

function isListed(report: TopicMetadata | undefined): report is TopicMetadata {
  return report !== undefined && report.errorCode !== UNKNOWN_TOPIC_OR_PARTITION;
}
