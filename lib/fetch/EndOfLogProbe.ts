import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { namesOf } from '../common/partitionNames';
import type { Context } from '../config/Context';
import { NONE, UNSUPPORTED_VERSION } from '../kafka/protocol/errorCodes';
import type { FetchResponse } from '../kafka/protocol/fetch';
import { LIST_OFFSETS } from '../kafka/protocol/listOffsets';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { BrokerLink } from './BrokerLink';
import { isOutdated, type AssignedPartition, type FetcherPartitions } from './FetcherPartitions';
import type { Stall } from './StalledPartitions';

/** A position that stands still is probed this often. */
const PROBE_INTERVAL_MS = 1_000;
const MIN_EMPTY_PROBES = 3;

/** How a broker can show that there are messages at or after a position, and since which version of ListOffsets. */
const WITNESSES = [
  { time: 'smallestLocal', since: 8, why: 'they are in remote storage, which may be slow' },
  { time: 'newest', since: 7, why: 'it has a later message' },
] as const;

interface Tail {
  readonly offset: number;
  readonly sinceMs: MonotonicMs;
  emptyProbes: number;
  /** Why the loop keeps waiting after enough empty probes. */
  error: ConnectorError | null;
}

/**
 * Ends a loop with `until: 'end'` before its end offset if no message is left in between (compaction, converted
 * transaction markers). An empty response does not prove that: the broker may be throttling, short of room, or still
 * reading from remote storage. So a partition that stands still is probed with fetches of its own, outside the session,
 * and then the broker is asked for signs of messages.
 */
export class EndOfLogProbe {
  readonly #context: Context;
  readonly #partitions: FetcherPartitions;
  #tails = new Map<AssignedPartition, Tail>();
  #nextProbeMs: MonotonicMs = 0;

  constructor(context: Context, partitions: FetcherPartitions) {
    this.#context = context;
    this.#partitions = partitions;
  }

  get stalls(): Stall[] {
    return [...this.#tails].flatMap(([assigned, { error, sinceMs }]) =>
      error !== null && this.#standsStill(assigned)
        ? { partition: assigned.partition, error, sinceMs, isEmpty: true }
        : [],
    );
  }

  /** Those of these partitions that must be probed now. */
  dueAmong(partitions: readonly AssignedPartition[]): AssignedPartition[] {
    const nowMs = performance.now();
    if (nowMs < this.#nextProbeMs) return [];
    this.#nextProbeMs = nowMs + PROBE_INTERVAL_MS;
    const due = [...this.#tails.keys()].filter((assigned) => this.#standsStill(assigned));
    const known = this.#tails;
    this.#tails = new Map();
    for (const assigned of partitions) {
      const { offset } = assigned.partition.fetch;
      if (offset === null || !isBeforeEnd(assigned.partition)) continue;
      const tail = known.get(assigned);
      this.#tails.set(
        assigned,
        tail?.offset === offset ? tail : { offset, sinceMs: nowMs, emptyProbes: 0, error: null },
      );
    }
    return due;
  }

  /** Counts a probe whose response has been read. Returns the partitions that have stayed empty for long enough. */
  count({ partitions, throttleMs }: FetchResponse): AssignedPartition[] {
    const empty: AssignedPartition[] = [];
    for (const fetched of throttleMs > 0 ? [] : partitions) {
      const requested = this.#partitions.get(fetched)?.requested ?? null;
      const hasBytes = fetched.records.length > 0;
      if (requested !== null && !isOutdated(requested) && fetched.errorCode === NONE) {
        const { assigned } = requested;
        const tail = this.#tails.get(assigned);
        // Bytes without a new message may be followed by one that needs a larger fetch.
        const hadRoom =
          !hasBytes || assigned.partition.fetch.sizeBytes >= this.#context.config['fetch.max.bytes'];
        if (tail !== undefined && hadRoom && ++tail.emptyProbes >= MIN_EMPTY_PROBES) empty.push(assigned);
      }
      // Only the first partition with data is sure to get room in a response.
      if (hasBytes) break;
    }
    return empty;
  }

  /** Moves the ends of these partitions to their positions, unless their leader says that messages are left. */
  async endAtPositions(empty: readonly AssignedPartition[], link: BrokerLink): Promise<void> {
    const version = link.connection.versions.of(LIST_OFFSETS) ?? 0;
    let ending = empty;
    for (const { time, since, why } of WITNESSES) {
      if (version < since || ending.length === 0) continue;
      const offsets = await link.listOffsets(ending, () => time);
      const waiting: AssignedPartition[] = [];
      ending = ending.filter((assigned) => {
        const { offset = null, errorCode = UNSUPPORTED_VERSION } = offsets.get(assigned.key) ?? {};
        // After any other error, the next probe asks again.
        if (offset === null) return errorCode === NONE || errorCode === UNSUPPORTED_VERSION;
        const hasMore = (assigned.partition.fetch.offset ?? 0) < (time === 'newest' ? offset + 1 : offset);
        if (hasMore) waiting.push(assigned);
        return !hasMore;
      });
      this.#keepWaiting(waiting, link.broker, why);
    }
    for (const { partition } of ending.filter((assigned) => this.#standsStill(assigned)))
      partition.setEnd(partition.fetch.offset ?? partition.endOffset);
  }

  #keepWaiting(partitions: readonly AssignedPartition[], broker: string, why: string): void {
    const text = `broker ${broker} returns no messages although some are left: ${why}`;
    const waiting: PartitionTopicInfo[] = [];
    for (const assigned of partitions) {
      const tail = this.#tails.get(assigned);
      if (tail?.error !== null) continue;
      const { topic, partition } = assigned.partition;
      tail.error = new ConnectorError('BROKER_UNREACHABLE', text, { topic, partition, broker });
      waiting.push(assigned.partition);
    }
    if (waiting.length > 0)
      this.#context.logger.warn(`a loop with until: 'end' is waiting for ${namesOf(waiting)}: ${text}`);
  }

  #standsStill(assigned: AssignedPartition): boolean {
    const { partition } = assigned;
    return (
      this.#tails.get(assigned)?.offset === partition.fetch.offset &&
      isBeforeEnd(partition) &&
      this.#partitions.has(assigned)
    );
  }
}

/** A replica, or a leader that was just elected, may not serve everything up to the end yet. That does not count. */
function isBeforeEnd({ fetch: { offset, readableEnd }, endOffset }: PartitionTopicInfo): boolean {
  return offset !== null && offset < endOffset && endOffset <= readableEnd;
}
