import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import type { PartitionWork } from './PartitionWork';
import { oldestTasksOf, type TaskPlace } from './SlowTasks';

/**
 * Tracks `forEach` callbacks that are still running after `forEach` itself has returned. That can happen because
 * `forEach` does not wait for a callback whose partition has been given up. If the application reads the stream again,
 * these callbacks must still count towards the options `order` and `concurrency`.
 */
export class InterruptedWork {
  /** The number of callbacks that are still running although their `forEach` has returned. */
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

  /** Starts to track the callbacks that are still running for these partitions. Called when a `forEach` loop ends. */
  add(partitions: Iterable<PartitionWork>): void {
    this.#partitions = [...this.#partitions, ...partitions].filter(({ running }) => running.length > 0);
    this.count = this.#partitions.reduce((sum, { running }) => sum + running.length, 0);
  }

  callEnded(): void {
    this.add([]);
    this.#onEnd();
  }
}
