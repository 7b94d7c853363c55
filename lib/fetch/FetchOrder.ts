import { keyOf } from '../common/partitionNames';
import type { FetchAllowance } from '../stream/memory/PartitionMemory';
import type { PartitionTopicInfo } from '../stream/PartitionTopicInfo';

/** Which partitions a fetch leaves out: those of full streams, or also those that did not fit into the size limit. */
export type LeftOut = 'nothing' | 'full' | 'too-much';

/** A partition as it was requested. */
export interface RequestedPartition extends FetchAllowance {
  readonly info: PartitionTopicInfo;
  readonly revision: number;
  readonly offset: number;
}

export interface FetchChoice {
  readonly requested: readonly RequestedPartition[];
  readonly leftOut: LeftOut;
  /** The cap on `fetch.min.bytes`: the smallest request for a backlog that the memory limit has reduced. */
  readonly enoughBytes: number;
}

/** The partitions of one fetcher. Those that were fetched last are at the end, so that each gets its turn. */
export class FetchOrder {
  readonly #partitions = new Map<string, PartitionTopicInfo>();
  /** The partitions of the current fetch. */
  #requested: readonly RequestedPartition[] = [];

  get all(): PartitionTopicInfo[] {
    return [...this.#partitions.values()];
  }

  get isEmpty(): boolean {
    return this.#partitions.size === 0;
  }

  add(info: PartitionTopicInfo): void {
    this.#partitions.set(keyOf(info), info);
  }

  remove(info: PartitionTopicInfo): void {
    this.#partitions.delete(keyOf(info));
  }

  /**
   * The partitions to request. Their memory is reserved until `settle`.
   *
   * Before version 3, a fetch has no limit for all partitions together. So the client limits the sum of their sizes,
   * and every requested partition moves to the end of the queue. From version 3 on, all partitions are requested and
   * the broker serves the first ones first, so only partitions that returned messages move to the end.
   */
  choose(brokerLimits: boolean, limitBytes: number): FetchChoice {
    const requested: RequestedPartition[] = [];
    let leftOut: LeftOut = 'nothing';
    let sizeBytes = 0;
    let enoughBytes = Infinity;
    for (const info of this.#partitions.values()) {
      if (info.paused || info.failure !== null || info.fetchOffset === null || info.endsInDamage) continue;
      const isBehind = info.readableEnd > info.fetchOffset;
      const allowance = info.queue.accepts(info)
        ? info.memory.allowFetch(info.fetchSizeBytes, isBehind)
        : null;
      if (allowance === null) {
        leftOut = 'full';
        continue;
      }
      const { maxBytes, loanBytes } = allowance;
      sizeBytes += maxBytes;
      if (!brokerLimits && requested.length > 0 && sizeBytes > limitBytes) {
        leftOut = 'too-much';
        break;
      }
      if (isBehind && maxBytes < info.fetchSizeBytes) enoughBytes = Math.min(enoughBytes, maxBytes);
      requested.push({ info, revision: info.revision, offset: info.fetchOffset, maxBytes, loanBytes });
      info.queue.budget.borrowedBytes += loanBytes;
    }
    if (!brokerLimits) for (const { info } of requested) this.moveToEnd(info);
    this.#requested = requested;
    return { requested, leftOut, enoughBytes };
  }

  /** The fetch has failed, or its chunks are counted by now. */
  settle(): void {
    for (const { info, loanBytes } of this.#requested) info.queue.budget.borrowedBytes -= loanBytes;
    this.#requested = [];
  }

  moveToEnd(info: PartitionTopicInfo): void {
    this.remove(info);
    this.add(info);
  }
}
