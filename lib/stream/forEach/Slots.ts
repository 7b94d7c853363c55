import { Wakeup } from '../../common/Wakeup';
import type { InterruptedWork } from './InterruptedWork';
import type { PartitionWork } from './PartitionWork';
import type { Schedule } from './plans';

/**
 * Counts the `concurrency` slots of one `forEach` loop.
 *
 * A task keeps its slot while it waits for a retry, so that an outage does not start ever more messages. But one
 * failing partition could then collect all slots. So a partition that holds no slot may borrow that of a waiting task.
 * Lending stops once `concurrency` partitions hold slots, because the failure is then unlikely to be one partition's.
 */
export class Slots {
  readonly #concurrency: number;
  readonly #interrupted: Pick<InterruptedWork, 'count'>;
  readonly #onChange: () => void;
  #taskCount = 0;
  #partitionCount = 0;
  /** How many of the tasks are between two attempts. */
  #retryCount = 0;
  /** The tasks whose retry is due, but must wait for a borrowed slot to come back. */
  readonly #overdue = new Set<Wakeup>();

  /** @param onChange - called when a slot may have become available for a borrower or an overdue retry */
  constructor({ concurrency }: Schedule, interrupted: Pick<InterruptedWork, 'count'>, onChange: () => void) {
    this.#concurrency = concurrency;
    this.#interrupted = interrupted;
    this.#onChange = onChange;
  }

  /** How many tasks hold a slot, whether their own or a borrowed one. */
  get taskCount(): number {
    return this.#taskCount;
  }

  /** How many slots no task holds. It is negative while slots are borrowed. */
  get freeCount(): number {
    return this.#concurrency - this.#taskCount - this.#interrupted.count;
  }

  get mayLend(): boolean {
    const holderCount = this.#partitionCount + this.#interrupted.count;
    return this.#mayCall && this.#overdue.size === 0 && holderCount < this.#concurrency;
  }

  /** True if fewer than `concurrency` calls are running. */
  get #mayCall(): boolean {
    return this.freeCount + this.#retryCount > 0;
  }

  /** Called after a task has been added to `running`. */
  take({ running }: PartitionWork): void {
    this.#taskCount += 1;
    if (running.length === 1) this.#partitionCount += 1;
  }

  /** Called after a task has been removed from `running`. */
  release({ running }: PartitionWork): void {
    this.#taskCount -= 1;
    if (running.length === 0) this.#partitionCount -= 1;
  }

  /** Lets the overdue retries have the slots that have come back, oldest first. */
  wakeOverdue(): void {
    if (this.#overdue.size > 0 && this.#mayCall) for (const { wake } of this.#overdue) wake();
  }

  /**
   * Offers a task's slot to borrowers while the task sleeps, and then waits until a call may start, or the signal is
   * aborted.
   */
  async lendDuring(sleep: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
    this.#retryCount += 1;
    this.#onChange();
    await sleep();
    const wakeup = new Wakeup();
    while (!signal.aborted && !this.#mayCall) {
      this.#overdue.add(wakeup);
      await wakeup.wait(signal);
    }
    this.#retryCount -= 1;
    if (this.#overdue.delete(wakeup)) this.#onChange();
  }
}
