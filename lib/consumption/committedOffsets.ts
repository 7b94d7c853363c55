import { backoff } from '../common/backoff';
import { delay } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import { keyOf, namesOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import { WARN_AFTER_MS } from '../fetch/StalledPartitions';
import { isPending, isCommittedOffset, isTemporary, type CommittedOffsets } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { Claim } from './Claim';

const BACKOFF = { firstMs: 100, maxMs: 1_000 };
/**
 * The delay before reading an offset again after an authorization error. It is long because brokers log each denied
 * request, and permissions are granted manually.
 */
const REFUSED_PAUSE_MS = 5_000;

type Source = Pick<Claim, 'store' | 'cluster'>;

/**
 * Reads committed offsets, and tags each offset with the identity that its topic had just before the read. The tag
 * allows a stale offset to be dropped if the topic is later deleted and recreated.
 *
 * A member that has not noticed a recreation yet tags the new topic's offset as an old one. It then starts at the first
 * message, and repeats what other members have read.
 */
export async function readCommittedOffsets(
  { store, cluster }: Source,
  partitions: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<CommittedOffsets> {
  const topics = await cluster.beginReading(new Set(partitions.map(({ topic }) => topic)));
  const committed = new Map(await store.read(partitions, signal));
  for (const at of partitions) {
    const stored = committed.get(keyOf(at));
    if (isCommittedOffset(stored))
      committed.set(keyOf(at), { topic: topics.get(at.topic) ?? null, ...stored });
  }
  return committed;
}

/**
 * Keeps trying to read the committed offsets that could not be read during the rebalance. Each affected partition waits
 * until its offset is known. Other partitions are consumed in the meantime. Never rejects.
 *
 * A missing permission is reported to the application once per topic and stream. Any other permanent error, such as an
 * invalid committed offset, is reported once and stops the partition. Temporary errors are only logged.
 *
 * @param onPosition - called when one of the waiting partitions can be fetched
 */
export async function readPendingOffsets(
  { logger, signal }: Pick<Context, 'logger' | 'signal'>,
  partitions: readonly PartitionTopicInfo[],
  source: Source,
  onPosition: () => void,
): Promise<void> {
  const readErrors = new Map<PartitionTopicInfo, ConnectorError>();
  // Returns true if the partition is still waiting for its committed offset. It stops waiting when a rebalance stops
  // it, or when a seek gives it a position. A seek clears `partition.failure`, but a different error may have been set
  // there since. So check that `failure` is still the error from reading the offset.
  const isOpen = (partition: PartitionTopicInfo): boolean =>
    partition.failure === readErrors.get(partition) && partition.isRunning && !signal.aborted;
  const reported = new Set<string>();
  let warnAtMs = performance.now() + WARN_AFTER_MS;
  let pending = partitions;
  for (let retries = 0; ; retries += 1) {
    const waiting: PartitionTopicInfo[] = [];
    pending = pending.filter((partition) => {
      const { failure: error, threadId, topic } = partition;
      if (error === null) return false;
      readErrors.set(partition, error);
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
    const committed =
      pending.length === 0 ? null : await readCommittedOffsets(source, pending, signal).catch(() => null);
    pending = pending.filter(isOpen);
    for (const partition of pending) {
      const stored = committed?.get(keyOf(partition));
      if (stored !== undefined) partition.startAt(stored);
      if (partition.failure === null) onPosition();
    }
  }
}
