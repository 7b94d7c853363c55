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

/**
 * The interval between probes. A probe is an extra fetch for a partition that has stopped advancing before the end
 * offset of the `until` option. It checks whether any messages are left before that offset.
 */
const PROBE_INTERVAL_MS = 1_000;
const MIN_EMPTY_PROBES = 3;

/**
 * The ListOffsets queries that can show that a partition still has messages at or after its fetch offset. `since` is
 * the first ListOffsets version that supports the query.
 */
const WITNESSES = [
  { time: 'smallestLocal', since: 8, why: 'they are in remote storage, which may be slow' },
  { time: 'newest', since: 7, why: 'it has a later message' },
] as const;

interface Tail {
  readonly offset: number;
  readonly sinceMs: MonotonicMs;
  emptyProbes: number;
  /**
   * Set if fetches for the partition keep coming back empty although the broker says that messages are left. The error
   * tells the user why reading has not reached the end offset of the `until` option.
   */
  error: ConnectorError | null;
}

/**
 * Detects that a partition has no messages left before its end offset, so that a loop with `until: 'end'` can finish.
 * The last offsets of a log may hold no messages because of compaction, or because they are transaction markers that
 * the broker has down-converted.
 *
 * One empty fetch response is no proof. The broker may be throttling the client, may have run out of room in the
 * response, or may still be reading from remote storage. So when a partition stops advancing, it gets extra fetches
 * (probes) outside the fetch session. If the probes are empty too, ListOffsets is used to look for remaining messages.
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

  /**
   * Returns the partitions that must be probed now, because their fetch offsets have not advanced since the last check.
   */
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

  /**
   * Evaluates the response to a probe, which is an extra fetch that checks whether messages are left. Returns the
   * partitions whose probes have now been empty at least `MIN_EMPTY_PROBES` times.
   */
  count({ partitions, throttleMs }: FetchResponse): AssignedPartition[] {
    const empty: AssignedPartition[] = [];
    for (const fetched of throttleMs > 0 ? [] : partitions) {
      const requested = this.#partitions.get(fetched)?.requested ?? null;
      const hasBytes = fetched.records.length > 0;
      if (requested !== null && !isOutdated(requested) && fetched.errorCode === NONE) {
        const { assigned } = requested;
        const tail = this.#tails.get(assigned);
        // A response with bytes but no new message may only mean that the fetch was too small for the next message. So
        // count it as empty only if the fetch size was already at its maximum.
        const hadRoom =
          !hasBytes || assigned.partition.fetch.sizeBytes >= this.#context.config['fetch.max.bytes'];
        if (tail !== undefined && hadRoom && ++tail.emptyProbes >= MIN_EMPTY_PROBES) empty.push(assigned);
      }
      // Stop after the first partition that returned data. Later partitions may look empty only because the response
      // was full.
      if (hasBytes) break;
    }
    return empty;
  }

  /**
   * Ends the reading of partitions that seem to have no messages left, so that a loop with the `until` option can
   * finish. The loop waits for each partition to reach a target offset. This method lowers that target to the current
   * fetch offset, unless the leader reports that more messages exist.
   */
  async endAtPositions(empty: readonly AssignedPartition[], link: BrokerLink): Promise<void> {
    const version = link.connection.versions.of(LIST_OFFSETS) ?? 0;
    let ending = empty;
    for (const { time, since, why } of WITNESSES) {
      if (version < since || ending.length === 0) continue;
      const offsets = await link.listOffsets(ending, () => time, this.#context.config['isolation.level']);
      const waiting: AssignedPartition[] = [];
      ending = ending.filter((assigned) => {
        const { offset = null, errorCode = UNSUPPORTED_VERSION } = offsets.get(assigned.key) ?? {};
        // If ListOffsets has found no offset, or the broker does not support the query, assume that the partition has
        // no messages left. After any other error, keep waiting. The query is repeated after the next empty probe.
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

/**
 * With the `until` option, reading stops at `endOffset`. Returns true if fetching has not reached that offset yet,
 * although the broker can serve everything up to it. The broker serves offsets only up to `readableEnd`, which can be
 * below `endOffset` on a follower or a new leader.
 */
function isBeforeEnd({ fetch: { offset, readableEnd }, endOffset }: PartitionTopicInfo): boolean {
  return offset !== null && offset < endOffset && endOffset <= readableEnd;
}
