import { delay, type MonotonicMs } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import { namesOf } from '../common/partitionNames';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import type { PartitionTopicInfo, Selection } from '../stream/partition/PartitionTopicInfo';

/** An election or the restart of a broker takes less time. If messages stop for longer, the log must say why. */
export const WARN_AFTER_MS = 5_000;
const CHECK_MS = 500;

/** Why a partition cannot be fetched. */
export interface Stall {
  readonly partition: PartitionTopicInfo;
  readonly sinceMs: MonotonicMs;
  error: ConnectorError;
  /** Set if the broker responds, but without the messages that it has. */
  readonly isEmpty?: true;
}

interface Entry extends Stall {
  /** Since when its stream has had space for its messages. */
  wantedSinceMs: number;
  isLogged: boolean;
}

/**
 * Partitions that currently cannot be fetched, with the reason. Fetching is retried until it succeeds. A partition that
 * has been stalled for some seconds is logged, once until it is read again.
 */
export class StalledPartitions {
  readonly #context: Context;
  /** Whether a fetcher is connected to the partition's broker. */
  readonly #isServed: Selection;
  readonly #partitions = new Map<PartitionTopicInfo, Entry>();
  /** Wakes the loop when a partition has been added. */
  readonly #wakeup = new Wakeup();

  constructor(context: Context, isServed: Selection) {
    this.#isServed = isServed;
    this.#context = context;
  }

  get all(): Stall[] {
    return [...this.#partitions.values()];
  }

  /**
   * Adds a partition, or replaces its error.
   * @param dueMs - when the response was due, if a fetch has received none
   */
  add(partition: PartitionTopicInfo, error: ConnectorError, dueMs = Infinity): void {
    const nowMs = performance.now();
    const known = this.#partitions.get(partition);
    const sinceMs = Math.min(nowMs, dueMs);
    if (known === undefined)
      this.#partitions.set(partition, { partition, sinceMs, wantedSinceMs: nowMs, error, isLogged: false });
    else known.error = error;
    this.#wakeup.wake();
  }

  /** The partition is read again, or no longer wanted. */
  remove(partition: PartitionTopicInfo): void {
    this.#partitions.delete(partition);
  }

  /** Runs until the context's signal is aborted. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.#context;
    const isOver = (): boolean => signal.aborted;
    while (!isOver()) {
      if (this.#partitions.size === 0) await this.#wakeup.wait(signal);
      await delay(CHECK_MS, signal);
      if (!isOver()) this.#log(performance.now());
    }
  }

  #log(nowMs: number): void {
    /** By cause, because one unavailable broker stalls many partitions. */
    const due = new Map<string, { partitions: PartitionTopicInfo[]; error: ConnectorError }>();
    for (const [partition, stall] of this.#partitions) {
      // It would not be fetched now anyway, so nobody is waiting for it.
      if (partition.isFetchPaused || !partition.hasSpace) {
        stall.wantedSinceMs = nowMs;
        // No fetch will show that it has recovered.
        if (this.#isServed(partition)) this.remove(partition);
      }
      const { wantedSinceMs, error, isLogged } = stall;
      if (isLogged || nowMs - wantedSinceMs < WARN_AFTER_MS) continue;
      stall.isLogged = true;
      const cause = `${error.code} ${error.context.broker} ${error.context.brokerCode}`;
      const alike = due.get(cause) ?? { partitions: [], error };
      alike.partitions.push(partition);
      due.set(cause, alike);
    }
    for (const { partitions, error } of due.values()) {
      this.#context.logger.warn(
        `${namesOf(partitions)} cannot be read at the moment: ${error.message}${adviceFor(error)}`,
        {
          error,
        },
      );
    }
  }
}

function adviceFor({ code, context: { broker, brokerCode } }: ConnectorError): string {
  if (code !== 'BROKER_UNREACHABLE' || broker === undefined || brokerCode !== undefined) return '';
  return '; check that the broker is running, and that its advertised address can be reached from here';
}
