import { delay, type MonotonicMs } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import { namesOf } from '../common/partitionNames';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import type { PartitionTopicInfo, Selection } from '../stream/partition/PartitionTopicInfo';

/**
 * How long a partition must be stalled before a warning is logged. Leader elections and broker restarts usually take
 * less time.
 */
export const WARN_AFTER_MS = 5_000;
const CHECK_MS = 500;

/** Describes why a partition cannot be fetched, and since when. */
export interface Stall {
  readonly partition: PartitionTopicInfo;
  readonly sinceMs: MonotonicMs;
  error: ConnectorError;
  /** Set if the broker responds, but returns no messages although it has some. */
  readonly isEmpty?: true;
}

interface Entry extends Stall {
  /**
   * The time from which the stall counts towards `WARN_AFTER_MS`. It is reset while the partition is paused or has no
   * space for more data, because the partition would not be fetched then anyway.
   */
  wantedSinceMs: number;
  isLogged: boolean;
}

/**
 * Tracks the partitions that currently cannot be fetched, and why. Their fetches are retried until they succeed. A
 * partition that has been stalled for several seconds is logged once, and not again until it has recovered.
 */
export class StalledPartitions {
  readonly #context: Context;
  /** Returns true if the partition's fetcher has connected to its broker. */
  readonly #isServed: Selection;
  /** Returns true if the partition's fetcher is in the middle of a response. */
  readonly #isReceiving: Selection;
  readonly #partitions = new Map<PartitionTopicInfo, Entry>();
  /** Wakes the checking loop when a partition has been added. */
  readonly #wakeup = new Wakeup();

  constructor(context: Context, isServed: Selection, isReceiving: Selection) {
    this.#isReceiving = isReceiving;
    this.#isServed = isServed;
    this.#context = context;
  }

  get all(): Stall[] {
    return [...this.#partitions.values()].filter((stall) => !this.#isRecovering(stall));
  }

  /**
   * Records that a partition is stalled, or updates its error.
   *
   * @param dueMs - if a fetch has got no response, the time at which the response was expected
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

  /** Logs at once that a broker is silent, except for partitions whose stall has been logged before. */
  warnOfSilence(partitions: readonly PartitionTopicInfo[], error: ConnectorError): void {
    const unlogged = partitions.filter((partition) => this.#partitions.get(partition)?.isLogged !== true);
    if (unlogged.length > 0) this.#warn(unlogged, error);
  }

  /** Forgets a partition that has recovered or is no longer consumed. */
  remove(partition: PartitionTopicInfo): void {
    this.#partitions.delete(partition);
  }

  /** Periodically logs the stalled partitions, until the context's signal is aborted. Never rejects. */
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
    /** The partitions to log, grouped by cause, because one unavailable broker stalls many partitions. */
    const due = new Map<string, { partitions: PartitionTopicInfo[]; error: ConnectorError }>();
    for (const [partition, stall] of this.#partitions) {
      const isResting = partition.isFetchPaused || !partition.hasSpace;
      // A paused or full partition is not fetched, and one with a reserve may not be for a long time. No successful
      // fetch ends their stalls, so treat them as recovered as soon as their fetcher is connected to the broker.
      if ((isResting || partition.queue.hasReserve(partition)) && this.#isServed(partition)) {
        this.remove(partition);
        continue;
      }
      if (isResting) stall.wantedSinceMs = nowMs;
      const { wantedSinceMs, error, isLogged } = stall;
      if (isLogged || this.#isRecovering(stall) || nowMs - wantedSinceMs < WARN_AFTER_MS) continue;
      stall.isLogged = true;
      const cause = `${error.code} ${error.context.broker} ${error.context.brokerCode}`;
      const alike = due.get(cause) ?? { partitions: [], error };
      alike.partitions.push(partition);
      due.set(cause, alike);
    }
    for (const { partitions, error } of due.values()) this.#warn(partitions, error);
  }

  #warn(partitions: readonly PartitionTopicInfo[], error: ConnectorError): void {
    const text = `${namesOf(partitions)} cannot be read at the moment: ${error.message}${adviceFor(error)}`;
    this.#context.logger.warn(text, { error });
  }

  /** A broker that is sending is not unreachable. The stall is kept all the same, because the response may break off. */
  #isRecovering({ partition, error }: Stall): boolean {
    return isUnreachable(error) && this.#isReceiving(partition);
  }
}

function isUnreachable({ code, context: { broker, brokerCode } }: ConnectorError): boolean {
  return code === 'BROKER_UNREACHABLE' && broker !== undefined && brokerCode === undefined;
}

function adviceFor(error: ConnectorError): string {
  if (!isUnreachable(error)) return '';
  return '; check that the broker is running and reachable';
}
