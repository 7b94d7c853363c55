import { setMaxListeners } from 'node:events';

import { ConnectorError } from '../common/errors';
import type { Lease } from '../common/lease';
import type { Logger } from '../common/logger';
import type { BatchOptions, LoopOptions, Message, TopicPartition } from '../common/types';
import { Alarm } from './Alarm';
import { BatchFiller } from './batches/BatchFiller';
import type { BatchLimits } from './batches/BatchLimits';
import { BatchTimer } from './batches/BatchTimer';
import type { BlockingQueue } from './BlockingQueue';
import type { MessageDecoder } from './decoders';
import type { EndOffsets } from './EndOffsets';
import type { EventLoopTurn } from './EventLoopTurn';
import type { InterruptedWork } from './forEach/InterruptedWork';
import type { TaskPlace } from './forEach/SlowTasks';
import type { WorkFailures } from './forEach/WorkFailures';
import type { PartitionTopicInfo, Selection } from './partition/PartitionTopicInfo';

export interface LoopSettings {
  readonly threadId: string;
  /** Ends all loops of the stream. */
  readonly signal?: AbortSignal;
  /** `consumer.timeout.ms`; negative: wait forever. */
  readonly timeoutMs: number;
  /** `max.poll.records` */
  readonly maxPollRecords: number;
  readonly batchLimits: BatchLimits;
  readonly workFailures: WorkFailures;
  readonly turn: EventLoopTurn;
  readonly logger: Logger;
  /** Called when a partition cannot be read. */
  readonly onFailure: (partition: PartitionTopicInfo, error: ConnectorError) => void;
}

/**
 * What the application is doing with the messages of a partition.
 *
 * - `exclusive`: it is working, and would get no further message of the partition before it has finished.
 * - `concurrent`: it is working, and may get further messages meanwhile.
 */
export type Activity = 'idle' | 'exclusive' | 'concurrent';

/** What a loop needs from its stream. */
export interface LoopSource<K, V> {
  readonly settings: LoopSettings;
  readonly queue: BlockingQueue;
  readonly decoder: MessageDecoder<K, V>;
  readonly ends: EndOffsets;
  readonly interrupted: InterruptedWork;
  readonly lease: Lease;
  readonly isPaused: boolean;
  /** Set when the connector has ended, with the error that has ended it. */
  readonly closed: { readonly failure: ConnectorError | null } | null;
  readonly wake: () => void;
  /** Makes this loop the running one. Throws STREAM_BUSY if there is another. */
  enter(loop: Loop<K, V>): void;
  leave(): void;
  /** The application asks for a message, so the one in progress is processed. */
  poll(): void;
  /** The application receives the messages before this position. They are in progress until the next `poll`. */
  delivered(partition: PartitionTopicInfo, nextOffset: number): void;
  /** Called when work has ended that a rebalance may be waiting for. */
  checkDrain(): void;
}

/** What all kinds of loops share: when they may deliver, how they wait, and when they end. */
export abstract class Loop<K, V> {
  /** Null unless the loop delivers batches whose work could cost the session. */
  readonly batchTimer: BatchTimer | null;
  protected readonly source: LoopSource<K, V>;
  /** For messages that wait for their time. */
  protected readonly alarm = new Alarm(() => this.source.queue.lineUpAll());
  /** Null if batches do not wait. */
  protected readonly filler: BatchFiller | null;
  /** Whether anything has happened since the loop last looked at the queue. */
  protected isWoken = true;
  /** Whether the next delivery waits for the event loop or for other streams. */
  protected waitsForTurn = false;
  /** Whether it has been waiting for messages since its last delivery. A live message then needs no turn of the event loop. */
  protected wasIdle = false;
  /** Date.now() in the last call of `mayDeliver`. */
  protected checkedMs = 0;
  readonly #signals: readonly AbortSignal[];
  readonly #until: LoopOptions['until'];
  readonly #minMessages: number;
  /** Whether the lease is valid by the monotonic clock. That is read again after a wake-up, and when the wall clock has moved. */
  #wasValid = false;
  /** Ends `sleep`. A `Wakeup` would add and remove an abort listener for each message. */
  #resume: (() => void) | null = null;
  /** Runs while there is nothing to do, with `consumer.timeout.ms`. */
  #idleTimer: NodeJS.Timeout | undefined;
  #hasTimedOut = false;

  constructor(source: LoopSource<K, V>, options: LoopOptions & BatchOptions, deliversBatches: boolean) {
    const { batchLimits, turn } = source.settings;
    this.source = source;
    this.batchTimer =
      deliversBatches && batchLimits.dangerousMs < Infinity
        ? new BatchTimer(batchLimits, () => turn.heldByOthersMs(source))
        : null;
    this.#minMessages = options.minMessages ?? 1;
    this.filler = options.minMessages === undefined ? null : new BatchFiller(options, this.alarm);
    this.#signals = [source.settings.signal, options.signal].filter((signal) => signal !== undefined);
    this.#until = options.until;
  }

  /** Whether it waits for a message, and not only for the application. */
  abstract get isWaiting(): boolean;

  /** What holds it up, for the health check. */
  abstract get oldestTasks(): TaskPlace[];

  /** Counts awaited decoders and the calls of `forEach`, also those from before a seek or a rebalance. */
  abstract activityOf(at: TopicPartition): Activity;

  /** Some partitions are no longer running. */
  stop(): void {
    this.filler?.prune();
  }

  /** Whether it has unfinished work of `forEach` on these partitions. */
  isWorkingOn?(which: Selection): boolean;

  /** Aborts that work. */
  interrupt?(which: Selection, why: string): void;

  /** Lets it look again for messages, or for its end. That happens later, never inside the call of a fetcher or a rebalance. */
  wake(): void {
    this.isWoken = true;
    this.#wasValid = false;
    this.resume();
  }

  /** Lowers the size of a batch if earlier ones have blocked the event loop for too long. */
  safeSize(partition: TopicPartition, maxMessages: number): number {
    if (this.batchTimer === null) return maxMessages;
    return Math.min(maxMessages, Math.max(this.#minMessages, this.source.settings.batchLimits.of(partition)));
  }

  /** The next messages of the partition's open chunk, or with `minMessages` its next batch, unless that must wait. */
  take<K2, V2>(
    partition: PartitionTopicInfo,
    decoder: MessageDecoder<K2, V2>,
    maxMessages: number,
    concurrency = 1,
    isDue?: (raw: Message) => boolean,
  ): Message<K2, V2>[] | undefined {
    if (partition.isDeliveryPaused) return undefined;
    const { reader, queue } = partition;
    const maxBytes = queue.budget.batchBytes / concurrency;
    const size = this.safeSize(partition, maxMessages);
    if (this.filler !== null) {
      // A reset, an error and the end of the loop do not wait for the batch to fill up.
      if (reader.fill(decoder, size, maxBytes) && this.filler.mustWait(partition)) return undefined;
      this.filler.forget(partition);
    }
    return reader.take(decoder, size, maxBytes, isDue);
  }

  /** See `PartitionTopicInfo.catchUp`. Also tells the connector of an error. */
  catchUp(partition: PartitionTopicInfo): void {
    try {
      partition.catchUp();
    } catch (error) {
      this.source.settings.onFailure(partition, error as ConnectorError);
      throw error;
    }
  }

  protected get isAborted(): boolean {
    // Runs for each message, so it avoids a closure.
    for (const signal of this.#signals) if (signal.aborted) return true;
    return false;
  }

  /** @throws ConnectorError STREAM_BUSY */
  protected begin(readsSeveral: boolean): void {
    const { source } = this;
    source.enter(this);
    source.queue.limitEach(readsSeveral);
    if (this.#until !== undefined) source.ends.set(this.#until === 'end' ? [] : this.#until);
    for (const signal of this.#signals) {
      setMaxListeners(Infinity, signal); // all streams of a connector may share it, which is not a leak
      signal.addEventListener('abort', source.wake);
    }
  }

  protected end(): void {
    const { source } = this;
    for (const signal of this.#signals) signal.removeEventListener('abort', source.wake);
    this.#stopIdleTimer();
    this.alarm.clear();
    this.batchTimer?.clear();
    source.leave();
    source.ends.clear();
    source.queue.limitEach(false);
  }

  /** If this is false, the loop is woken when that changes. */
  protected mayDeliver(): boolean {
    if (this.waitsForTurn) return false;
    const { lease, isPaused, settings, wake } = this.source;
    // Check the clock at each delivery: when a stopped process resumes, no timer may have fired yet.
    const nowMs = Date.now();
    if (nowMs !== this.checkedMs) this.#wasValid = false;
    this.checkedMs = nowMs;
    if (!settings.turn.admits(this.source, nowMs, this.wasIdle)) {
      this.waitsForTurn = true;
      settings.turn.wait(this.source, this.#afterTurn);
      return false;
    }
    this.#wasValid ||= lease.isValid;
    if (this.#wasValid && nowMs < lease.endsAtMs) return !isPaused;
    lease.whenValid(wake);
    return false;
  }

  /** Called for each delivery. */
  protected delivering(): void {
    this.wasIdle = false;
    if (this.#idleTimer !== undefined) this.#stopIdleTimer();
  }

  /**
   * Called when the loop has nothing to do.
   *
   * @param hasDelayed - whether it has messages that only wait for their time
   * @throws ConnectorError CONSUMER_TIMEOUT
   */
  protected checkTimeout(hasDelayed: () => boolean): void {
    const { timeoutMs, threadId } = this.source.settings;
    if (this.#hasTimedOut) {
      const hasHeld = this.source.queue.partitions.some(({ isHeld, reader }) => isHeld && !reader.isEmpty);
      if (this.source.isPaused || !(this.filler?.isFilling === true || hasHeld || hasDelayed())) {
        const text = `no message came within consumer.timeout.ms (${timeoutMs}) for ${threadId}; start a new loop to continue`;
        throw new ConnectorError('CONSUMER_TIMEOUT', text);
      }
      this.#stopIdleTimer();
    }
    if (timeoutMs >= 0) this.#idleTimer ??= setTimeout(this.#timeOut, timeoutMs);
  }

  protected sleep(): Promise<void> {
    return new Promise(this.#setResume);
  }

  protected resume(): void {
    const resume = this.#resume;
    this.#resume = null;
    resume?.();
  }

  #stopIdleTimer(): void {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = undefined;
    this.#hasTimedOut = false;
  }

  readonly #setResume = (resume: () => void): void => {
    this.#resume = resume;
  };

  readonly #afterTurn = (): void => {
    this.waitsForTurn = false;
    this.wake();
  };

  readonly #timeOut = (): void => {
    this.#hasTimedOut = true;
    this.wake();
  };
}

export function streamBusy(threadId: string, why: string): ConnectorError {
  return new ConnectorError('STREAM_BUSY', `the stream of ${threadId} ${why}`);
}
