import { WorkSlice } from '../common/WorkSlice';
import type { Context } from '../config/Context';
import type { Codecs } from '../kafka/compression/codecs';
import { logSlowPaths } from '../kafka/compression/slowPaths';
import { NONE, OFFSET_OUT_OF_RANGE } from '../kafka/protocol/errorCodes';
import type { FetchedPartition, FetchResponse } from '../kafka/protocol/fetch';
import { MessageCursor } from '../kafka/records/MessageCursor';
import { scanMessageSet } from '../kafka/records/messageSet';
import { NO_END, type PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import { offsetTooLarge, partitionFailure, tooLarge, type Failures } from './fetchErrors';
import {
  isOutdated,
  type AssignedPartition,
  type FetcherPartitions,
  type RequestedPartition,
} from './FetcherPartitions';
import { FetchSizes } from './pacing';
import type { ResponseBuffers } from './ResponseBuffers';

export interface ResponseReaderSettings {
  /** The broker's address as `host:port`, for error messages. */
  readonly broker: string;
  /** True if the broker is the leader of the partitions. Only the leader can decide that an offset is out of range. */
  readonly isLeader: boolean;
  /** The codecs that decompress fetched messages. */
  readonly codecs: Codecs;
  readonly buffers: ResponseBuffers;
  /** Called when the broker has returned a successful fetch response for a partition. */
  readonly onRead: (partition: PartitionTopicInfo) => void;
}

/** The results of a fetch response that the fetcher must act on. */
export interface ResponseOutcome {
  /** True if the response brought any progress, such as new messages or a redirection to another replica. */
  hasMoved: boolean;
  readonly failures: Failures;
  /**
   * The partitions whose offsets were reported as out of range for the first time. Their leaders are checked before the
   * offsets are reset.
   */
  readonly doubted: AssignedPartition[];
  /** The partitions that should be read from another replica, each with that replica's broker id. */
  readonly preferredReplicas: Map<AssignedPartition, number>;
}

/**
 * Processes the fetch responses of one fetcher: queues the fetched data for each partition, and advances the fetch
 * offsets.
 */
export class ResponseReader {
  readonly #context: Context;
  readonly #partitions: FetcherPartitions;
  readonly #settings: ResponseReaderSettings;

  constructor(context: Context, partitions: FetcherPartitions, settings: ResponseReaderSettings) {
    this.#context = context;
    this.#partitions = partitions;
    this.#settings = settings;
  }

  /**
   * Processes one fetch response. While processing a large response, it yields to the event loop from time to time.
   * Partitions that are not in the response stay unchanged.
   */
  async read({ partitions, isCut, throttleMs }: FetchResponse, tookMs: number): Promise<ResponseOutcome> {
    logSlowPaths(this.#context.logger);
    const outcome: ResponseOutcome = {
      hasMoved: false,
      failures: new Map(),
      doubted: [],
      preferredReplicas: new Map(),
    };
    const withMessages = partitions
      .map((one) => (one.records.length === 0 ? undefined : this.#partitions.get(one)?.partition))
      .filter((partition) => partition !== undefined);
    const sizes = new FetchSizes(this.#context.config, withMessages, { throttleMs, tookMs });
    const { buffers } = this.#settings;
    if (!buffers.isEmpty) await buffers.release();
    const slice = new WorkSlice();
    for (const fetched of partitions) {
      if (slice.isOver) await slice.next();
      if (this.#context.signal.aborted) break;
      const requested = this.#partitions.activate(fetched)?.requested ?? null;
      if (requested === null || requested.assigned.leader.topic.isGone) continue;
      if (fetched.errorCode !== NONE) this.#readError(requested, fetched.errorCode, outcome);
      else this.#readPartition(requested, fetched, isCut && fetched === partitions.at(-1), sizes, outcome);
    }
    return outcome;
  }

  #readPartition(
    requested: RequestedPartition,
    fetched: FetchedPartition,
    isCut: boolean,
    sizes: FetchSizes,
    outcome: ResponseOutcome,
  ): void {
    const { assigned } = requested;
    const { partition } = assigned;
    const { highWatermark, lastStableOffset, preferredReplica } = fetched;
    if (highWatermark === Infinity || lastStableOffset === Infinity) {
      outcome.failures.set(assigned, offsetTooLarge(partition, this.#settings.broker));
      return;
    }
    // Record the watermarks even if a seek has made the data stale, because a fetch session would not send them again.
    this.#settings.onRead(partition);
    const isCommitted = this.#context.config['isolation.level'] === 'read_committed';
    partition.fetch.foundEnds(highWatermark, isCommitted ? lastStableOffset : highWatermark);
    if (isOutdated(requested)) return;
    if (preferredReplica >= 0) {
      outcome.hasMoved = true;
      outcome.preferredReplicas.set(assigned, preferredReplica);
      return;
    }
    partition.fetch.accepted();
    // Queue the fetched messages. If there are none, the stream may still need waking. A loop with the `until` option
    // must see the new high watermark, which may show that the loop has reached its end offset.
    if (this.#enqueue(requested, fetched, isCut, sizes, outcome.failures)) {
      outcome.hasMoved = true;
      this.#partitions.moveToEnd(assigned);
    } else if (partition.endOffset !== NO_END) partition.queue.added(partition);
  }

  #readError(requested: RequestedPartition, errorCode: number, outcome: ResponseOutcome): void {
    if (isOutdated(requested)) return;
    const { broker, isLeader } = this.#settings;
    const { assigned, offset } = requested;
    const { partition } = assigned;
    if (errorCode !== OFFSET_OUT_OF_RANGE || !isLeader || partition.fetch.status === 'reset') {
      outcome.failures.set(assigned, partitionFailure(partition, offset, errorCode, broker));
      return;
    }
    outcome.hasMoved = true;
    partition.fetch.refused();
    if (partition.fetch.status === 'doubted') outcome.doubted.push(assigned);
  }

  /**
   * Queues the fetched messages of one partition. Returns true if there was progress: new messages, or a reason to
   * fetch again at once with a larger size.
   */
  #enqueue(
    requested: RequestedPartition,
    fetched: FetchedPartition,
    isCut: boolean,
    sizes: FetchSizes,
    failures: Failures,
  ): boolean {
    const { config } = this.#context;
    const { codecs, buffers } = this.#settings;
    const { assigned, offset, maxBytes } = requested;
    const { partition } = assigned;
    const { fetch } = partition;
    const { records, abortedTransactions } = fetched;
    if (records.length === 0) return false;
    const scan = scanMessageSet(records, fetched.highWatermark);
    const nextOffset = Math.max(offset, scan.nextOffset);
    if (nextOffset === offset && !scan.damaged) {
      fetch.needs(scan.needsBytes > maxBytes ? scan.needsBytes : maxBytes * 2);
      // The fetch was too small for the next message. If it was smaller than usual only because memory was short, just
      // fetch again. The partition's normal fetch size may well be large enough.
      if (maxBytes < fetch.sizeBytes && !isCut) return true;
      // The response has no complete message, so request more bytes next time, up to `fetch.max.bytes`. Fail the
      // partition if a larger fetch cannot help. That is the case if the fetch size is already at that limit, or if the
      // response was so large that the connection cut it off (`isCut`).
      const limitBytes = config['fetch.max.bytes'];
      if (scan.partial && (isCut || fetch.sizeBytes >= limitBytes)) {
        failures.set(
          assigned,
          tooLarge(partition, offset, records.subarray(scan.validBytes), scan.needsBytes, limitBytes),
        );
      }
      fetch.resize(Math.min(limitBytes, Math.max(scan.needsBytes, fetch.sizeBytes * 2)));
      // The response has bytes, but no complete new message. If it has the beginning of one (`partial`), a larger fetch
      // will return the rest, so report progress.
      //
      // Otherwise there is no progress. The bytes may be padding, which brokers send in place of transaction markers
      // when they down-convert. Or they may be a compressed batch whose last messages were removed by compaction.
      return scan.partial;
    }
    fetch.advance(nextOffset, scan);
    fetch.resize(sizes.nextFor(partition, nextOffset));
    const memory = partition.memory.hold(records.length);
    const options = { codecs, abortedTransactions, memory, isBorrowed: buffers.isBorrowed };
    const cursor = new MessageCursor(records, offset, partition.topic, partition.partition, options);
    buffers.add(cursor);
    partition.reader.add({ kind: 'messages', cursor, memory, nextOffset });
    return true;
  }
}
