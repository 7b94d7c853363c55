import type { MonotonicMs } from '../common/delay';
import type { Logger } from '../common/logger';
import { namesOf } from '../common/partitionNames';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';

const WARN_AFTER_MS = 30_000;

/** Warns once of each transaction that holds up a partition for long. The lag is 0 then, and no request fails. */
export class OpenTransactions {
  readonly #logger: Logger;
  readonly #waits = new WeakMap<PartitionTopicInfo, { readonly offset: number; dueMs: MonotonicMs }>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  sample(owned: readonly PartitionTopicInfo[]): void {
    const nowMs = performance.now();
    const overdue = owned.filter((partition) => {
      const { readableEnd: offset, highWatermark, offset: position } = partition.fetch;
      if (position === null || position < offset || position >= highWatermark) return false;
      const wait = this.#waits.get(partition);
      if (wait?.offset !== offset) this.#waits.set(partition, { offset, dueMs: nowMs + WARN_AFTER_MS });
      if (wait?.offset !== offset || nowMs < wait.dueMs) return false;
      wait.dueMs = Infinity;
      return true;
    });
    if (overdue.length === 0) return;
    this.#logger.warn(
      `an open transaction has held up ${namesOf(overdue)} for ${WARN_AFTER_MS / 1000} s. Reading continues when its producer commits ` +
        'or aborts, or after its transaction.timeout.ms. isolation.level=read_uncommitted does not wait, but also delivers aborted messages',
    );
  }
}
