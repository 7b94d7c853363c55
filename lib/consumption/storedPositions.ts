import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import { keyOf, namesOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import { WARN_AFTER_MS } from '../fetch/StalledPartitions';
import { isPending, isPosition, isTemporary, type StoredPositions } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { Claim } from './Claim';

const BACKOFF = { firstMs: 100, maxMs: 1_000 };
/** Brokers log each refusal, and a permission is granted by hand. */
const REFUSED_PAUSE_MS = 5_000;

type Source = Pick<Claim, 'store' | 'cluster'>;

/**
 * Reads stored positions, and binds each to the topic that had its name just before. If that topic is replaced at any later
 * moment, the position is dropped.
 */
export async function readPositions(
  { store, cluster }: Source,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<StoredPositions> {
  const topics = await cluster.beginReading(new Set(partitions.map(({ topic }) => topic)));
  const positions = new Map(await store.read(partitions, signal));
  for (const at of partitions) {
    const stored = positions.get(keyOf(at));
    if (isPosition(stored)) positions.set(keyOf(at), { topic: topics.get(at.topic) ?? null, ...stored });
  }
  return positions;
}

/**
 * Reads the positions that could not be read when these partitions were claimed, until all are known. Never rejects. Until
 * then they wait, while the others are read. A stream receives the error once for each topic for which a permission is
 * missing, and for each partition whose stored offset is invalid. Other reasons may pass, and are logged.
 *
 * @param onPosition - called when one of them can be fetched
 */
export async function readPendingPositions(
  { logger, signal }: Pick<Context, 'logger' | 'signal'>,
  partitions: readonly PartitionTopicInfo[],
  source: Source,
  onPosition: () => void,
): Promise<void> {
  // A seek may set the position, and a rebalance may stop the partition.
  const isOpen = ({ failure, isRunning }: PartitionTopicInfo): boolean =>
    failure !== null && isRunning && !signal.aborted;
  const reported = new Set<string>();
  let warnAtMs = performance.now() + WARN_AFTER_MS;
  let pending = partitions;
  for (let retries = 0; ; retries += 1) {
    const waiting: PartitionTopicInfo[] = [];
    pending = pending.filter((partition) => {
      const { failure: error, threadId, topic } = partition;
      if (error === null) return false;
      if (!isPending(error)) partition.fail(error);
      else if (isTemporary(error)) waiting.push(partition);
      else if (!reported.has(`${topic}/${threadId}`)) {
        reported.add(`${topic}/${threadId}`);
        partition.reader.add({ kind: 'unauthorized', error });
      }
      return isPending(error);
    });
    if (pending.length === 0) return;
    const error = waiting[0]?.failure;
    if (error != null && performance.now() >= warnAtMs) {
      warnAtMs = Infinity;
      logger.warn(`${namesOf(waiting)} cannot be read until the stored offset is known: ${error.message}`, {
        error,
      });
    }
    await delay(waiting.length > 0 ? backoff(retries, BACKOFF) : REFUSED_PAUSE_MS, signal);
    pending = pending.filter(isOpen);
    const positions =
      pending.length === 0 ? null : await readPositions(source, pending, signal).catch(() => null);
    pending = pending.filter(isOpen);
    for (const partition of pending) {
      const position = positions?.get(keyOf(partition));
      if (position !== undefined) partition.startAt(position);
      if (partition.failure === null) onPosition();
    }
  }
}
