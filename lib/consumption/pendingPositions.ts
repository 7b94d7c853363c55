import { delay } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import { NO_EPOCH } from '../kafka/protocol/leaderEpoch';
import { type OffsetStore, AUTHORIZATION_ERRORS, isPending } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/PartitionTopicInfo';

const PAUSE_MS = 5_000;
/**
 * The coordinator may not know a new topic for this long. Some report a topic as unknown forever if the client is not
 * authorized to read it.
 */
const NEW_TOPIC_MS = 10_000;

export interface PendingReading {
  /** Partitions whose positions could not be read when they were claimed. */
  readonly infos: readonly PartitionTopicInfo[];
  readonly store: OffsetStore;
  /** Aborted when the fetchers stop. */
  readonly signal: AbortSignal;
  /** Called when one of them can be fetched. */
  readonly onPosition: () => void;
}

/**
 * Reads positions until all are known. Never rejects. Until then these partitions wait, while the others are read. A
 * stream receives the error once for each topic for which a permission is missing.
 */
export async function readPendingPositions({
  infos,
  store,
  signal,
  onPosition,
}: PendingReading): Promise<void> {
  const isOver = (): boolean => signal.aborted;
  const sinceMs = performance.now();
  const reported = new Set<string>();
  let pending = infos;
  while (pending.length > 0) {
    for (const info of pending) {
      const { failure: error, queue, revision, threadId, topic } = info;
      const key = `${topic}/${threadId}`;
      if (error === null || reported.has(key)) continue;
      if (
        !AUTHORIZATION_ERRORS.includes(error.context.brokerCode) &&
        performance.now() - sinceMs < NEW_TOPIC_MS
      )
        continue;
      reported.add(key);
      queue.put({ kind: 'unauthorized', info, revision, error });
    }
    await delay(PAUSE_MS, signal);
    // A seek may have set the position.
    pending = pending.filter(({ failure }) => failure !== null);
    if (isOver()) return;
    const positions = await store.read(pending, signal).catch(() => null);
    if (isOver()) return;
    pending = pending.filter((info) => {
      const position = positions?.get(keyOf(info));
      if (position === undefined || info.failure === null) return true;
      if (!ConnectorError.is(position)) {
        info.startAt(position === null ? null : { nextOffset: position, leaderEpoch: NO_EPOCH });
        onPosition();
      } else if (isPending(position)) return true;
      else {
        info.failure = position;
        info.queue.put({ kind: 'failure', info, revision: info.revision, error: position });
      }
      return false;
    });
  }
}
