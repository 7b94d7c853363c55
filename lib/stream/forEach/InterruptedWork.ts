import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { PartitionWork } from './PartitionWork';
import { oldestTasksOf, type TaskPlace } from './SlowTasks';

/**
 * The calls of a stream's earlier loops that are still running. A loop does not wait for work that has lost its
 * partition, but that work counts for the order and the concurrency of later loops until it returns.
 */
export class InterruptedWork {
  /** The number of calls. */
  count = 0;
  #partitions: readonly PartitionWork[] = [];
  readonly #onEnd: () => void;

  /** @param onEnd - called when one of the calls has returned */
  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  get oldestTasks(): TaskPlace[] {
    return oldestTasksOf(this.#partitions);
  }

  has(at: TopicPartition): boolean {
    return this.count > 0 && this.#partitions.some(({ partition }) => keyOf(partition) === keyOf(at));
  }

  /** Takes over the running calls of a loop that has ended. */
  add(partitions: Iterable<PartitionWork>): void {
    this.#partitions = [...this.#partitions, ...partitions].filter(({ running }) => running.length > 0);
    this.count = this.#partitions.reduce((sum, { running }) => sum + running.length, 0);
  }

  callEnded(): void {
    this.add([]);
    this.#onEnd();
  }
}
