import type { MonotonicMs } from '../common/delay';
import type { Logger } from '../common/logger';
import { namesOf } from '../common/partitionNames';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

const WARN_AFTER_MS = 30_000;

/** A partition's wait for the transaction that begins at `offset`. */
interface Wait {
  readonly offset: number;
  readonly sinceMs: MonotonicMs;
}

/**
 * Warns once of each open transaction that holds up a partition for long. Nothing else would show it, because the lag
 * is 0 meanwhile, and no request fails.
 */
export class OpenTransactions {
  readonly #logger: Logger;
  readonly #owned: () => readonly PartitionTopicInfo[];
  #waits: ReadonlyMap<PartitionTopicInfo, Wait> = new Map();
  /** The first offset of the transaction that was last reported for each partition. */
  readonly #reported = new WeakMap<PartitionTopicInfo, number>();

  constructor(logger: Logger, owned: () => readonly PartitionTopicInfo[]) {
    this.#logger = logger;
    this.#owned = owned;
  }

  sample(): void {
    const nowMs = performance.now();
    const waits = new Map<PartitionTopicInfo, Wait>();
    const overdue: PartitionTopicInfo[] = [];
    for (const partition of this.#owned().filter(isHeldUp)) {
      const offset = partition.fetch.readableEnd;
      if (this.#reported.get(partition) === offset) continue;
      const earlier = this.#waits.get(partition);
      const wait = earlier?.offset === offset ? earlier : { offset, sinceMs: nowMs };
      if (nowMs - wait.sinceMs < WARN_AFTER_MS) waits.set(partition, wait);
      else overdue.push(partition);
    }
    this.#waits = waits;
    if (overdue.length === 0) return;
    for (const partition of overdue) this.#reported.set(partition, partition.fetch.readableEnd);
    this.#logger.warn(
      `an open transaction has held up ${namesOf(overdue)} for ${WARN_AFTER_MS / 1000} s. Reading continues when its ` +
        "producer commits or aborts, or after that producer's transaction.timeout.ms. " +
        'isolation.level=read_uncommitted does not wait, but also delivers aborted messages',
    );
  }
}

/**
 * Returns true if the application has read everything before an open transaction, and the log has later messages. A
 * partition that is not being fetched does not count, because its transaction may have ended unnoticed.
 */
function isHeldUp({ fetch, reader, isFetchPaused, failure }: PartitionTopicInfo): boolean {
  if (isFetchPaused || failure !== null || !reader.isEmpty) return false;
  return fetch.offset !== null && fetch.offset >= fetch.readableEnd && fetch.offset < fetch.highWatermark;
}
