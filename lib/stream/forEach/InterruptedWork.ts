import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { PartitionWork } from './PartitionWork';
import { oldestTasksOf, type TaskPlace } from './SlowTasks';

/**
 * Tracks callback calls that are still running although the loop that started them has ended. A loop does not wait for
 * calls whose partition was given up. Until they return, such calls still count towards the `order` and `concurrency`
 * of the stream's later loops.
 */
export class InterruptedWork {
  /** The number of calls from earlier loops that are still running. */
  count = 0;
  #partitions: readonly PartitionWork[] = [];
  readonly #onEnd: () => void;

  /** @param onEnd - called whenever one of the tracked calls has returned */
  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  get oldestTasks(): TaskPlace[] {
    return oldestTasksOf(this.#partitions);
  }

  has(at: TopicPartition): boolean {
    return this.count > 0 && this.#partitions.some(({ partition }) => keyOf(partition) === keyOf(at));
  }

  /** Starts to track the calls that are still running when a loop ends. */
  add(partitions: Iterable<PartitionWork>): void {
    this.#partitions = [...this.#partitions, ...partitions].filter(({ running }) => running.length > 0);
    this.count = this.#partitions.reduce((sum, { running }) => sum + running.length, 0);
  }

  callEnded(): void {
    this.add([]);
    this.#onEnd();
  }
}
