import type { Leader } from '../cluster/Cluster';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { FetchAllowance } from '../stream/memory/PartitionMemory';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

/** Which partitions a fetch leaves out: those of full streams, or also those that did not fit into the size limit. */
export type LeftOut = 'nothing' | 'full' | 'too-much';

/** A partition from its assignment to a fetcher until it leaves. Responses for an earlier assignment do not count. */
export interface AssignedPartition {
  readonly partition: PartitionTopicInfo;
  readonly key: string;
  readonly leader: Leader;
  /** What the last fetch has requested; null if it has left the partition out. */
  requested: RequestedPartition | null;
}

/** A partition as it was requested. Fetches that request the same share this object. */
export interface RequestedPartition extends FetchAllowance {
  readonly assigned: AssignedPartition;
  readonly revision: number;
  readonly offset: number;
}

export interface FetchLimits {
  /** Whether the broker limits the size of the whole response. */
  readonly brokerLimits: boolean;
  readonly limitBytes: number;
  readonly isInSession: boolean;
}

export interface FetchChoice {
  readonly requested: readonly RequestedPartition[];
  readonly leftOut: LeftOut;
  /** The cap on `fetch.min.bytes`: the smallest request for a backlog that the memory limit has reduced. */
  readonly enoughBytes: number;
}

/** The partitions of one fetcher. Those that were fetched last are at the end, so that each gets its turn. */
export class FetcherPartitions {
  readonly #partitions = new Map<string, AssignedPartition>();
  /** The partitions of the current fetch. */
  #requested: readonly RequestedPartition[] = [];

  get all(): AssignedPartition[] {
    return [...this.#partitions.values()];
  }

  get isEmpty(): boolean {
    return this.#partitions.size === 0;
  }

  get(at: TopicPartition): AssignedPartition | undefined {
    return this.#partitions.get(keyOf(at));
  }

  has(assigned: AssignedPartition): boolean {
    return this.#partitions.get(assigned.key) === assigned;
  }

  add(partition: PartitionTopicInfo, leader: Leader): void {
    const key = keyOf(partition);
    this.#partitions.set(key, { partition, key, leader, requested: null });
  }

  remove(partition: PartitionTopicInfo): void {
    this.#partitions.delete(keyOf(partition));
  }

  /**
   * Which of these partitions to request; null if none has space. Their memory is reserved until `settle`.
   *
   * Before version 3, a fetch has no limit for all partitions together. So the client limits the sum of their sizes,
   * and every requested partition moves to the end of the queue. From version 3 on, all partitions are requested and
   * the broker serves the first ones first, so only partitions that returned messages move to the end.
   */
  choose(candidates: readonly AssignedPartition[], limits: FetchLimits): FetchChoice | null {
    const { brokerLimits, limitBytes, isInSession } = limits;
    const requested: RequestedPartition[] = [];
    let leftOut: LeftOut = 'nothing';
    let sizeBytes = 0;
    let enoughBytes = Infinity;
    for (const assigned of candidates) {
      const { partition, requested: last } = assigned;
      const { offset, revision, endsInDamage, readableEnd, sizeBytes: wantedBytes } = partition.fetch;
      assigned.requested = null;
      if (partition.isFetchPaused || partition.failure !== null || offset === null || endsInDamage) continue;
      const unmoved = last?.offset === offset && last.revision === revision ? last : null;
      const isBehind = readableEnd > offset;
      const allowance = partition.queue.accepts(partition)
        ? partition.memory.allowFetch(partition.fetch, isBehind)
        : null;
      if (allowance === null) {
        // An idle partition goes on waiting for its next chunk, as in one long fetch. Otherwise thousands would leave
        // the session and return whenever their stream is full for a moment.
        if (isInSession && !isBehind && unmoved?.loanBytes === 0)
          requested.push((assigned.requested = unmoved));
        else leftOut = 'full';
        continue;
      }
      const { maxBytes, loanBytes } = allowance;
      sizeBytes += maxBytes;
      if (!brokerLimits && requested.length > 0 && sizeBytes > limitBytes) {
        leftOut = 'too-much';
        break;
      }
      if (isBehind && maxBytes < wantedBytes) enoughBytes = Math.min(enoughBytes, maxBytes);
      const isSame = unmoved?.maxBytes === maxBytes && unmoved.loanBytes === loanBytes;
      assigned.requested = isSame ? unmoved : { assigned, revision, offset, maxBytes, loanBytes };
      requested.push(assigned.requested);
      partition.queue.budget.borrowedBytes += loanBytes;
    }
    if (sizeBytes === 0) return null;
    if (!brokerLimits) for (const { assigned } of requested) this.moveToEnd(assigned);
    this.#requested = requested;
    return { requested, leftOut, enoughBytes };
  }

  /** The fetch has failed, or its chunks are counted by now. */
  settle(): void {
    for (const { assigned, loanBytes } of this.#requested)
      assigned.partition.queue.budget.borrowedBytes -= loanBytes;
    this.#requested = [];
  }

  moveToEnd(assigned: AssignedPartition): void {
    if (!this.has(assigned)) return;
    this.#partitions.delete(assigned.key);
    this.#partitions.set(assigned.key, assigned);
  }
}

/** Whether the position has been moved since the request. */
export function isOutdated({ assigned: { partition }, revision, offset }: RequestedPartition): boolean {
  return revision !== partition.fetch.revision || offset !== partition.fetch.offset;
}
