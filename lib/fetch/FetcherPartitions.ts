import type { Leader } from '../cluster/Cluster';
import type { TopicIdentity } from '../cluster/TopicIdentity';
import { keyOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import type { BlockingQueue } from '../stream/BlockingQueue';
import type { FetchAllowance } from '../stream/memory/PartitionMemory';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { FetchPace, LeftOut } from './pacing';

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

export interface FetchChoice {
  /** Without the idle partitions, which the session has already. */
  readonly requested: readonly RequestedPartition[];
  readonly leftOut: LeftOut;
  /** The smallest `BlockingQueue.sinceStarvedChunkMs` of the partitions that are left out. */
  readonly starvedMs: number;
  /** The cap on `fetch.min.bytes`: the smallest request for a backlog that the memory limit has reduced. */
  readonly enoughBytes: number;
}

/** The topics of all partitions, and whether the epoch of each leader is known. */
interface Leaders {
  readonly topics: readonly TopicIdentity[];
  readonly haveEpochs: boolean;
}

/**
 * The partitions of one fetcher. Those that were fetched last are at the end, so that each gets its turn.
 *
 * In a session, a fetch looks only at the active ones. The others are idle (they wait at the broker for messages) or
 * halted (they are not in the session). A partition becomes active when a response mentions it, or its queue reports a change.
 */
export class FetcherPartitions {
  readonly #partitions = new Map<string, AssignedPartition>();
  #active = new Set<AssignedPartition>();
  /** These have no chunks. While their queue is not full they all have space, so the first one stands for all. */
  readonly #idle = new Map<BlockingQueue, Set<AssignedPartition>>();
  /** Null after a partition has come or gone. */
  #leaders: Leaders | null = null;
  /** The active partitions of the current fetch. */
  #requested: readonly RequestedPartition[] = [];

  get all(): AssignedPartition[] {
    return [...this.#partitions.values()];
  }

  get active(): AssignedPartition[] {
    return [...this.#active];
  }

  get leaders(): Leaders {
    return (this.#leaders ??= {
      topics: [...new Set(this.all.map(({ leader }) => leader.topic))],
      haveEpochs: this.all.every(({ leader }) => leader.epoch !== NO_EPOCH),
    });
  }

  /** Whether a partition of the last fetch has more messages at the broker. */
  get hasBacklog(): boolean {
    for (const {
      requested,
      partition: { fetch },
    } of this.#active)
      if (requested !== null && fetch.readableEnd > (fetch.offset ?? 0)) return true;
    return false;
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
    this.remove(partition);
    this.#partitions.set(key, { partition, key, leader, requested: null });
    this.activate(partition);
  }

  remove(partition: PartitionTopicInfo): void {
    this.#leaders = null;
    const assigned = this.activate(partition);
    if (assigned === undefined) return;
    this.#partitions.delete(assigned.key);
    this.#active.delete(assigned);
  }

  /** Lets the next fetch look at this partition. Returns it, if it is here. */
  activate(at: TopicPartition): AssignedPartition | undefined {
    const assigned = this.get(at);
    if (assigned === undefined) return undefined;
    const { queue } = assigned.partition;
    const idle = this.#idle.get(queue);
    if (idle?.delete(assigned) === true && idle.size === 0) this.#idle.delete(queue);
    this.#active.add(assigned);
    return assigned;
  }

  activateAll(): void {
    this.#active = new Set(this.#partitions.values());
    this.#idle.clear();
  }

  /** The session has taken the last choice. Leaves only those partitions active whose next request may differ. */
  deactivateQuiet(): void {
    for (const assigned of this.#active) {
      const { partition, requested } = assigned;
      const { queue, fetch, memory, reader } = partition;
      const isCaughtUp = requested?.loanBytes === 0 && requested.offset >= fetch.readableEnd;
      const isIdle = isCaughtUp && memory.isEmpty && reader.chunkCount === 0;
      if (isIdle)
        this.#idle.set(queue, (this.#idle.get(queue) ?? new Set<AssignedPartition>()).add(assigned));
      if (isIdle || isHalted(partition)) this.#active.delete(assigned);
    }
  }

  /**
   * Which of these partitions to request; null if none has space. Their memory is reserved until `settle`.
   *
   * Before version 3, a fetch has no limit for all partitions together. So the client limits the sum of their sizes,
   * and every requested partition moves to the end of the queue. From version 3 on, all partitions are requested and
   * the broker serves the first ones first, so only partitions that returned messages move to the end.
   */
  choose(
    candidates: readonly AssignedPartition[],
    { brokerLimits, limitBytes }: FetchPace,
    isInSession: boolean,
    maxLoanBytes = Infinity,
  ): FetchChoice | null {
    const requested: RequestedPartition[] = [];
    let leftOut: LeftOut = 'nothing';
    let starvedMs = Infinity;
    let sizeBytes = 0;
    let leftToBorrow = maxLoanBytes;
    let enoughBytes = Infinity;
    for (const assigned of candidates) {
      const { partition, requested: last } = assigned;
      const { offset, revision, readableEnd, sizeBytes: wantedBytes } = partition.fetch;
      assigned.requested = null;
      if (offset === null || isHalted(partition)) continue;
      const unmoved = last?.offset === offset && last.revision === revision ? last : null;
      const isBehind = readableEnd > offset;
      const allowance = partition.queue.accepts(partition)
        ? partition.memory.allowFetch(partition.fetch, isBehind, leftToBorrow)
        : null;
      if (allowance === null) {
        // An idle partition goes on waiting for its next chunk, as in one long fetch. Otherwise thousands would leave
        // the session and return whenever their stream is full for a moment.
        if (isInSession && !isBehind && unmoved?.loanBytes === 0)
          requested.push((assigned.requested = unmoved));
        else leftOut = 'full';
        if (isBehind) starvedMs = Math.min(starvedMs, partition.queue.sinceStarvedChunkMs(partition));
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
      leftToBorrow = Math.max(0, leftToBorrow - loanBytes);
    }
    if (sizeBytes === 0 && !(isInSession && this.#idleHaveSpace())) return null;
    if (!brokerLimits) for (const { assigned } of requested) this.moveToEnd(assigned);
    this.#requested = requested;
    return { requested, leftOut, starvedMs, enoughBytes };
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
    if (this.#active.delete(assigned)) this.#active.add(assigned);
  }

  #idleHaveSpace(): boolean {
    for (const [queue, [first]] of this.#idle)
      if (first !== undefined && queue.accepts(first.partition)) return true;
    return false;
  }
}

function isHalted({ isFetchPaused, failure, fetch }: PartitionTopicInfo): boolean {
  return isFetchPaused || failure !== null || fetch.endsInDamage;
}

/** Whether the position has been moved since the request. */
export function isOutdated({ assigned: { partition }, revision, offset }: RequestedPartition): boolean {
  return revision !== partition.fetch.revision || offset !== partition.fetch.offset;
}
