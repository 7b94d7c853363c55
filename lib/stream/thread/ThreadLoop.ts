import type { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import type { ForEachInThreadOptions, Message } from '../../common/types';
import { wrongArguments } from '../../common/wrongArguments';
import { ForEachLoop } from '../forEach/ForEachLoop';
import type { PartitionWork } from '../forEach/PartitionWork';
import { threadPlan } from '../forEach/plans';
import type { Task } from '../forEach/Task';
import type { LoopSource } from '../Loop';
import type { Selection } from '../partition/PartitionTopicInfo';
import { pack } from './packedMessages';
import { MAX_BATCH_MS } from './threadMessages';
import { WorkThread, type WorkThreadSettings } from './WorkThread';

const MAX_BATCH_MESSAGES = 1000;
/**
 * While the worker thread runs a batch, the main thread periodically checks which messages are finished, and marks them
 * as processed. This is the interval between those checks.
 */
const MARK_INTERVAL_MS = 100;

/** The batch that the worker thread is processing. */
interface Batch {
  readonly thread: WorkThread;
  readonly task: Task;
  readonly work: PartitionWork;
  /**
   * How often the partition's position had been set (`reader.jumps`) when the batch was sent to the thread. If that
   * counter has changed since, a seek has made the batch stale.
   */
  readonly jumps: number;
  readonly isRetry: boolean;
}

/**
 * Implements one call of `forEachInThread`. It works like `forEachBatch` with a built-in callback. That callback sends
 * each batch to the worker thread, and marks each message as processed once the thread has finished it. The base class
 * retries a failed message, and redelivers the rest of a batch that has stopped early.
 */
export class ThreadLoop extends ForEachLoop<Buffer, Buffer, readonly Message[], Message> {
  readonly #threadSettings: WorkThreadSettings;
  #thread: WorkThread | null = null;
  #isLoaded = false;
  #batch: Batch | null = null;
  /**
   * The number of messages in the next batch. It adapts to the processing speed, so that the thread usually finishes a
   * batch within `MAX_BATCH_MS`.
   */
  #batchSize = 1;

  constructor(source: LoopSource<Buffer, Buffer>, url: string, options: ForEachInThreadOptions) {
    const plan = threadPlan(
      (messages, { attempt }, task, work) => this.#runBatch(messages, attempt, task, work),
      options,
      () => this.#batchSize,
    );
    super(source, plan, options);
    this.#threadSettings = {
      url,
      workerData: options.workerData,
      logger: source.settings.logger,
      onLoaded: (error) => {
        if (error !== null) this.fail(error);
        this.#isLoaded = true;
        this.wake();
      },
    };
  }

  protected override get isStarting(): boolean {
    return !this.#isLoaded;
  }

  override async run(): Promise<void> {
    this.#liveThread();
    try {
      await super.run();
    } finally {
      await this.#thread?.close();
    }
  }

  /**
   * Wakes the loop, and tells the worker thread whether it may start further messages. Every pause, seek, rebalance and
   * abort calls this method, so each of them takes effect in the thread synchronously.
   */
  override wake(): void {
    super.wake();
    this.#updatePermission();
  }

  override interrupt(which: Selection, why: string): void {
    const batch = this.#batch?.task.isAborted === false ? this.#batch : null;
    // The worker thread may have finished some messages of the batch. Mark them as processed first, because
    // `super.interrupt` makes the batch stale, and later marks would be ignored.
    if (batch !== null && which(batch.work.partition)) this.#markFinished();
    super.interrupt(which, why);
    if (batch?.task.isAborted === true) batch.thread.abort(batch.task.signal.reason);
  }

  /**
   * Returns the worker thread, and starts a new one if there is none or it has exited. If that fails, fails the loop
   * and returns null.
   */
  #liveThread(): WorkThread | null {
    try {
      if (this.#thread?.hasExited !== false) this.#thread = new WorkThread(this.#threadSettings);
      return this.#thread;
    } catch (error) {
      this.fail(startError(error));
      return null;
    }
  }

  async #runBatch(
    messages: readonly Message[],
    attempt: number,
    task: Task,
    work: PartitionWork,
  ): Promise<void> {
    const { partition } = work;
    const isRetry = attempt > 1;
    const thread = this.#liveThread();
    if (thread === null) return;
    this.#batch = { thread, task, work, jumps: partition.reader.jumps, isRetry };
    this.#updatePermission();
    const running = thread.run(pack(partition, messages.slice(0, isRetry ? 1 : this.#batchSize)), attempt);
    const marking = setInterval(() => this.#markFinished(), MARK_INTERVAL_MS).unref();
    const { failure, durationMs } = await running;
    clearInterval(marking);
    this.#markFinished();
    this.#batch = null;
    if (failure !== null) throw failure.error;
    const { finished } = thread.progress;
    if (durationMs !== null && finished > 0)
      this.#batchSize = Math.min(Math.ceil(((MAX_BATCH_MS / 2) * finished) / durationMs), MAX_BATCH_MESSAGES);
  }

  #updatePermission(): void {
    if (this.#batch === null) return;
    const { thread, task, work, jumps, isRetry } = this.#batch;
    const { state, reader, isPaused } = work.partition;
    const isCurrent = !task.isVoid && state === 'reading' && reader.jumps === jumps;
    // Pausing the stream keeps new messages from starting, but does not stop the retry of a failed one. `forEach`
    // behaves the same way.
    const isWanted = isRetry ? task.mayRetry : !(this.holdsBack || isPaused);
    thread.progress.permit(isCurrent && isWanted && this.isValid ? this.source.lease.endsAtMs : 0);
  }

  #markFinished(): void {
    if (this.#batch === null) return;
    const { thread, task, work } = this.#batch;
    const last = task.messages[thread.progress.finished - 1];
    if (last === undefined || !task.mark(last.offset)) return;
    work.followMark();
    this.countAsPoll();
  }
}

function startError(cause: unknown): ConnectorError {
  const isOfData = (cause as Partial<Error>).name === 'DataCloneError';
  const what = isOfData ? 'cannot pass workerData to its thread' : 'cannot start a thread';
  return wrongArguments([`forEachInThread ${what}: ${errorText(cause)}`]);
}
