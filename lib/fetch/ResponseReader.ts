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
  /** `host:port`, for error messages. */
  readonly broker: string;
  /** Only the leader decides whether a position is out of range. */
  readonly isLeader: boolean;
  /** Decompresses messages. */
  readonly codecs: Codecs;
  readonly buffers: ResponseBuffers;
  /** Called when the broker has responded for a partition. */
  readonly onRead: (partition: PartitionTopicInfo) => void;
}

/** What a response asks of its fetcher. */
export interface ResponseOutcome {
  /** Whether there was anything new. */
  hasMoved: boolean;
  readonly failures: Failures;
  /** Out of range for the first time. */
  readonly doubted: AssignedPartition[];
  /** With the ids of the replicas that the broker wants the client to read from. */
  readonly referred: Map<AssignedPartition, number>;
}

/** Turns the responses of one fetcher into chunks and new positions. */
export class ResponseReader {
  readonly #context: Context;
  readonly #partitions: FetcherPartitions;
  readonly #settings: ResponseReaderSettings;

  constructor(context: Context, partitions: FetcherPartitions, settings: ResponseReaderSettings) {
    this.#context = context;
    this.#partitions = partitions;
    this.#settings = settings;
  }

  /** Lets the event loop turn if the response is large. Partitions that it does not mention are unchanged. */
  async read({ partitions, isCut, throttleMs }: FetchResponse, tookMs: number): Promise<ResponseOutcome> {
    logSlowPaths(this.#context.logger);
    const outcome: ResponseOutcome = {
      hasMoved: false,
      failures: new Map(),
      doubted: [],
      referred: new Map(),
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
    // Also after a seek, because a session does not repeat the watermarks.
    this.#settings.onRead(partition);
    const isCommitted = this.#context.config['isolation.level'] === 'read_committed';
    partition.fetch.foundEnds(highWatermark, isCommitted ? lastStableOffset : highWatermark);
    if (isOutdated(requested)) return;
    if (preferredReplica >= 0) {
      outcome.hasMoved = true;
      outcome.referred.set(assigned, preferredReplica);
      return;
    }
    partition.fetch.accepted();
    if (this.#enqueue(requested, fetched, isCut, sizes, outcome.failures)) {
      outcome.hasMoved = true;
      this.#partitions.moveToEnd(assigned);
    } else if (partition.endOffset !== NO_END) partition.queue.added(partition); // the watermark may show that a loop is at its end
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

  /** Queues the fetched messages. Returns true if there were any. */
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
      // A fetch that was made smaller to save memory says nothing about the configured sizes.
      if (maxBytes < fetch.sizeBytes && !isCut) return true;
      // Not even one complete message: request more, up to the limit. A message that was too long for the connection is
      // above the limit already.
      const limitBytes = config['fetch.max.bytes'];
      if (scan.partial && (isCut || fetch.sizeBytes >= limitBytes)) {
        failures.set(
          assigned,
          tooLarge(partition, offset, records.subarray(scan.validBytes), scan.needsBytes, limitBytes),
        );
      }
      fetch.resize(Math.min(limitBytes, Math.max(scan.needsBytes, fetch.sizeBytes * 2)));
      // If there is not even the beginning of a message, this is the padding of a converted set (transaction markers),
      // or a compressed set whose last messages are gone. What follows may need more space, or may not have been
      // written yet.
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
