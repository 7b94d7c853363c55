import { setImmediate as turn } from 'node:timers/promises';

import type { Cluster } from '../../../../lib/cluster/Cluster';
import type { ConnectorError } from '../../../../lib/common/errors';
import type { Lease } from '../../../../lib/common/lease';
import { silentLogger } from '../../../../lib/common/logger';
import { NO_EPOCH } from '../../../../lib/kafka/protocol/leaderEpoch';
import { MessageCursor } from '../../../../lib/kafka/records/MessageCursor';
import { BlockingQueue, type BlockingQueueSettings } from '../../../../lib/stream/BlockingQueue';
import { WorkFailures } from '../../../../lib/stream/forEach/WorkFailures';
import { MemoryBudget } from '../../../../lib/stream/memory/MemoryBudget';
import {
  MessageStream,
  type ConnectorStream,
  type MessageStreamSettings,
} from '../../../../lib/stream/MessageStream';
import { PartitionTopicInfo } from '../../../../lib/stream/partition/PartitionTopicInfo';
import { TimeSlicer } from '../../../../lib/stream/TimeSlicer';
import { messageSet, type SpecMessage } from '../../kafka/support/encodeMessageSet';

/** A lease that ends when the spec says. */
export class FakeLease implements Lease {
  endsAtMs: number;
  isValid = true;
  readonly #waiting = new Set<() => void>();

  constructor(endsAtMs: number) {
    this.endsAtMs = endsAtMs;
  }

  whenValid(callback: () => void): void {
    this.#waiting.add(callback);
  }

  extend(endsAtMs: number): void {
    this.endsAtMs = endsAtMs;
    this.isValid = true;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const callback of waiting) callback();
  }
}

/** A lease that is always valid. */
export const VALID_LEASE: Lease = new FakeLease(Number.POSITIVE_INFINITY);

function queueSettings(): Omit<BlockingQueueSettings, 'wakeLoop'> {
  const budget = new MemoryBudget(Number.MAX_SAFE_INTEGER, silentLogger);
  return { maxChunks: null, budget, wakeFetchers: () => undefined };
}

/** A queue without a stream. */
export function queueOf(settings: Partial<BlockingQueueSettings> = {}): BlockingQueue {
  return new BlockingQueue({ ...queueSettings(), wakeLoop: () => undefined, ...settings });
}

/** A partition that is being read. */
export function infoOf(
  queue: BlockingQueue,
  at: { topic?: string; partition?: number; threadId?: string; stored?: number | null; epoch?: number } = {},
): PartitionTopicInfo {
  const { topic = 'orders', partition = 0, threadId = 'g_a-0', stored = 0, epoch = NO_EPOCH } = at;
  const info = new PartitionTopicInfo({ topic, partition, threadId }, queue, 1024);
  info.startAt(stored === null ? null : { nextOffset: stored, leaderEpoch: epoch });
  info.start();
  return info;
}

/** Queues a chunk like a fetcher, which then continues after it. */
export function feedRecords(info: PartitionTopicInfo, records: Buffer, nextOffset: number): void {
  const cursor = new MessageCursor(records, info.fetch.offset ?? 0, info.topic, info.partition);
  info.fetch.advance(nextOffset, { epochs: [], damaged: false });
  info.reader.add({ kind: 'messages', cursor, memory: info.memory.hold(records.length), nextOffset });
}

/** Queues a chunk of `count` messages at the current fetch position. Their values are their offsets. */
export function feed(info: PartitionTopicInfo, count: number): void {
  const from = info.fetch.offset ?? 0;
  const messages = Array.from({ length: count }, (_, index): SpecMessage => {
    const offset = from + index;
    return { offset, value: Buffer.from(String(offset)) };
  });
  feedRecords(info, messageSet(messages), from + count);
}

export interface StreamUnderTest {
  readonly stream: MessageStream<Buffer, Buffer>;
  /** The failures that were reported to the connector. */
  readonly failures: ConnectorError[];
}

/** A started stream. */
export function streamOf(settings: Partial<MessageStreamSettings<Buffer, Buffer>> = {}): StreamUnderTest {
  const failures: ConnectorError[] = [];
  const stream = new MessageStream<Buffer, Buffer>({
    groupId: 'g',
    threadId: 'g_a-0',
    commitsAutomatically: false,
    startsAtEndByDefault: false,
    topic: 'orders',
    ...queueSettings(),
    timeoutMs: -1,
    maxPollRecords: 1000,
    fetchBytes: 1024,
    batchLimits: null,
    workFailures: new WorkFailures(silentLogger),
    timeSlicer: new TimeSlicer(),
    logger: silentLogger,
    commit: () => Promise.reject(new Error('this stream has no connector')),
    onFailure: (_, error) => failures.push(error),
    onWindowProcessed: () => undefined,
    ...settings,
  });
  startStream(stream, VALID_LEASE);
  return { stream, failures };
}

const NO_BROKERS = { lookUpOffsets: () => Promise.resolve() };

/** Lets the stream deliver, as at the end of a rebalance. */
export function startStream(
  stream: ConnectorStream,
  lease = VALID_LEASE,
  cluster: Pick<Cluster, 'lookUpOffsets'> = NO_BROKERS,
): void {
  stream.start({ lease, cluster, confirmEmpty: () => Promise.resolve() });
  stream.settle();
}

/** The beginning of a rebalance. Returns the partitions, which are draining now. */
export function halt(stream: ConnectorStream): PartitionTopicInfo[] {
  const { partitions } = stream.queue;
  for (const partition of partitions) partition.enter('draining');
  stream.stop();
  return partitions;
}

/** The end of a rebalance that leaves the stream these draining partitions. */
export function restart(stream: ConnectorStream, partitions: readonly PartitionTopicInfo[]): void {
  for (const partition of partitions) {
    partition.enter('stopped');
    partition.start();
  }
  startStream(stream);
}

/** Whether a promise is still pending after everything that is ready has run. */
export async function isPending(promise: Promise<unknown>): Promise<boolean> {
  let pending = true;
  const settled = (): void => void (pending = false);
  promise.then(settled, settled);
  for (let turns = 0; turns < 5; turns += 1) await turn();
  return pending;
}

export function textOf(message: { readonly value: Buffer | null }): string | null {
  return message.value === null ? null : message.value.toString();
}
