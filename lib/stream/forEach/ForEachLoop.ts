import { ConnectorError } from '../../common/errors';
import type { Logger } from '../../common/logger';
import { keyOf, shortList } from '../../common/partitionNames';
import type { BatchOptions, LoopOptions, TopicPartition } from '../../common/types';
import { Loop, type Activity, type LoopSource } from '../Loop';
import { ALL, type Selection } from '../partition/PartitionTopicInfo';
import { deservesWarning } from './UnmarkedBatches';
import { PartitionWork, type WorkSource } from './PartitionWork';
import type { Plan, TaskOwner } from './plans';
import { runTask } from './runTask';
import { oldestTasksOf, SLOW_CHECK_MS, SlowTasks, type TaskPlace } from './SlowTasks';
import type { Outcome, Task } from './Task';
import type { WorkFailures } from './WorkFailures';

/** While other partitions wait, one keeps its turn for at most this many calls, which all start in the same millisecond. */
const MAX_RUN_CALLS = 64;

/**
 * - `running`: starts tasks
 * - `failing`: starts only tasks that come before a failed one, and ends when none runs
 * - `ending`: starts nothing, and ends when no task runs
 * - `closed`: ends at once, because the shutdown has already waited
 *
 * The state only moves down this list.
 */
type State = 'running' | 'failing' | 'ending' | 'closed';

interface Failure {
  readonly error: unknown;
  readonly work?: PartitionWork;
  /** Of the failed task. */
  readonly index?: number;
}

/** One call of `forEach` or `forEachBatch`. Shares `concurrency` among the partitions, and decides when the call ends. */
export class ForEachLoop<K, V, Item, Raw> extends Loop<K, V> implements TaskOwner {
  readonly #plan: Plan<Item, Raw>;
  readonly #workSource: WorkSource;
  #state: State = 'running';
  /** What the loop rejects with. */
  #failure: Failure | null = null;
  /** By key. */
  readonly #partitions = new Map<string, PartitionWork>();
  /** The partitions that may have a task to start, in the order of their turns. */
  readonly #ready: PartitionWork[] = [];
  #runningCount = 0;
  /** How many of the running tasks have lost their partitions. The loop does not wait for them. */
  #abortedCount = 0;
  #hasEnded = false;

  constructor(source: LoopSource<K, V>, plan: Plan<Item, Raw>, options: LoopOptions & BatchOptions) {
    super(source, options, plan.deliversBatches);
    this.#plan = plan;
    this.#workSource = { schedule: plan, loop: this, raw: source.decoder.raw, alarm: this.alarm };
  }

  /** Waiting for a retry counts, too. */
  get isWaiting(): boolean {
    if (this.#state === 'running' && this.#freeCount > 0) return true;
    return this.#select(ALL).some(({ running }) => running.some((task) => task.waitsForRetry));
  }

  get oldestTasks(): TaskPlace[] {
    return oldestTasksOf(this.#select(ALL), this.source.isPaused);
  }

  get isValid(): boolean {
    const { lease } = this.source;
    return lease.isValid && Date.now() < lease.endsAtMs;
  }

  get logger(): Logger {
    return this.source.settings.logger;
  }

  get failures(): WorkFailures {
    return this.source.settings.workFailures;
  }

  get holdsBack(): boolean {
    return !this.#mayStart || this.source.isPaused;
  }

  /** While this is true, no task starts, and only an abort, a shutdown or a failure ends the loop. Its change needs a `wake`. */
  protected get isStarting(): boolean {
    return false;
  }

  get #mayStart(): boolean {
    return this.#state === 'running' || this.#state === 'failing';
  }

  /** How many more calls may run. */
  get #freeCount(): number {
    return this.#plan.concurrency - this.#runningCount - this.source.interrupted.count;
  }

  /** Tasks start only here and in `renew`, never inside a call from the application, a fetcher or a rebalance. */
  async run(): Promise<void> {
    const { queue, interrupted } = this.source;
    this.begin(true);
    this.source.poll();
    this.wake();
    const slow = new SlowTasks(this.logger);
    const checks = setInterval(() => {
      for (const work of this.#partitions.values()) {
        slow.check(work);
        work.unpinWaiting();
      }
    }, SLOW_CHECK_MS).unref();
    try {
      await Promise.resolve();
      for (;;) {
        this.#checkQueue();
        this.#startTasks();
        if (this.isWoken) continue;
        this.source.checkDrain();
        if (this.#isOver()) break;
        const isIdle = this.#runningCount === 0;
        await this.sleep();
        this.wasIdle ||= isIdle;
      }
    } finally {
      clearInterval(checks);
      for (const work of this.#partitions.values()) work.putBack();
      this.#hasEnded = true;
      interrupted.add(this.#partitions.values());
      this.end();
      // The next loop starts with the failed message.
      if (this.#failure?.work !== undefined) queue.nextTurn(this.#failure.work.partition);
    }
    if (this.#failure !== null) throw this.#failure.error;
  }

  override wake(): void {
    super.wake();
    const { closed } = this.source;
    if (closed !== null && this.#state !== 'closed') {
      this.#state = 'closed';
      if (closed.failure !== null) this.#failure ??= { error: closed.failure };
      this.interrupt(ALL, 'the connector has ended');
    } else if (this.#mayStart && this.isAborted) {
      this.#state = 'ending';
      for (const work of this.#partitions.values()) work.abort();
    }
  }

  override stop(): void {
    super.stop();
    for (const work of this.#select(({ isRunning }) => !isRunning)) {
      work.stop();
      this.#enqueue(work);
    }
  }

  activityOf(at: TopicPartition): Activity {
    if ((this.#partitions.get(keyOf(at))?.running.length ?? 0) === 0) return 'idle';
    return this.#plan.order === 'partition' || this.#plan.concurrency === 1 ? 'exclusive' : 'concurrent';
  }

  override isWorkingOn(which: Selection): boolean {
    if (this.isWoken) return true;
    // A task that has to run before the release may be waiting for its turn, or for interrupted work with its key.
    const mayStart = this.waitsForTurn || this.#freeCount <= 0;
    return this.#select(which).some(
      ({ running, hasOvertaken }) =>
        running.some((task) => !task.isAborted) || (hasOvertaken && (mayStart || running.length > 0)),
    );
  }

  /** These partitions are given up. Results that come later are ignored. */
  override interrupt(which: Selection, why: string): void {
    for (const work of this.#select(which)) {
      const { topic, partition } = work.partition;
      const name = keyOf(work.partition);
      const error = work.oldest?.lastError;
      const cause = work.whyUnfinished(this.source.isPaused) ?? why;
      const reason = new ConnectorError('NOT_OWNED', `${name} was given up: ${why}`, { topic, partition });
      this.#abortedCount += work.running.filter((task) => !task.isAborted).length;
      const offsets = work.interrupt(reason);
      this.#enqueue(work);
      if (offsets.length === 0) continue;
      this.logger.warn(
        `processing ${name} at offset ${shortList(offsets)} was interrupted and will be repeated: ${cause}`,
        error === undefined ? undefined : { error },
      );
    }
    this.wake();
  }

  waitForTurn(): Promise<void> | undefined {
    const { source } = this;
    const { turn } = source.settings;
    return turn.admits(source, Date.now(), true) ? undefined : new Promise((go) => turn.wait(source, go));
  }

  countAsPoll(): void {
    this.source.poll();
  }

  /** The short way to the next task of a partition, if nothing else has happened and its turn is not over. */
  continueAfter(task: Task, work: PartitionWork): Task | undefined {
    if (this.#state !== 'running' || this.isWoken || !work.mayContinueAfter(task) || !this.mayDeliver())
      return undefined;
    const { startedMs, callNumber } = task;
    // Other keys may be waiting among the messages that have not been read yet.
    const othersWait = this.#ready.length > 0 || this.#plan.order === 'key';
    if (othersWait && (callNumber >= MAX_RUN_CALLS || startedMs !== this.checkedMs)) return undefined;
    const makesRoom = this.#plan.order === 'key' && work.isFull;
    const next = work.continueAfter(task);
    if (next === undefined) return undefined;
    // The next task may be slow, and other keys must not wait for it.
    if (makesRoom) {
      this.#enqueue(work);
      if (this.#freeCount > 0) this.resume();
    }
    next.startedMs = startedMs;
    next.callNumber = callNumber + 1;
    this.delivering();
    this.source.poll();
    return next;
  }

  taskEnded(task: Task, work: PartitionWork, outcome: Outcome): void {
    this.#runningCount -= 1;
    if (task.isAborted) this.#abortedCount -= 1;
    work.end(task, outcome);
    if (outcome === 'left' && task === work.oldest && deservesWarning(task)) {
      this.logger.warn(
        `${keyOf(work.partition)} stands still at offset ${task.offset}, because the work has returned ` +
          `${task.callsWithoutMark} times without a mark. With autoMark: false, and for the rest of a marked batch, call markProcessed(message)`,
      );
    }
    if (outcome === 'failed') {
      const { lastError: error, offset, index } = task;
      // The application's own error does not say which message it is about.
      const text = `forEach ends, because processing ${keyOf(work.partition)} at offset ${offset} has failed`;
      if (this.#failure === null) this.logger.warn(text, { error });
      this.#fail({ error, work, index });
    }
    if (this.#hasEnded) this.source.interrupted.callEnded();
    this.#enqueue(work);
    this.source.poll();
    this.resume();
  }

  /** Lets the loop reject with an error that is no failure of a message. */
  protected fail(error: unknown): void {
    this.#fail({ error });
  }

  #checkQueue(): void {
    if (!this.isWoken) return;
    this.isWoken = false;
    const { queue } = this.source;
    for (
      let partition = queue.current ?? queue.nextTurn();
      partition !== undefined;
      partition = queue.nextTurn()
    ) {
      const key = keyOf(partition);
      if (!this.#partitions.has(key) && partition.reader.isEmpty) continue;
      const work = this.#partitions.get(key) ?? new PartitionWork(partition, this.#workSource);
      this.#partitions.set(key, work);
      work.followSeek(partition);
      this.#enqueue(work);
    }
  }

  #startTasks(): void {
    const { concurrency } = this.#plan;
    const ready = this.#ready;
    if (this.isStarting) return;
    while (this.#freeCount > 0 && ready.length > 0 && this.#mayStart && this.mayDeliver()) {
      const work = ready.shift() as PartitionWork;
      // Slow tasks would take over all calls in the end. So a partition gets only its share while others are waiting.
      if (work.running.length * (ready.length + 1) >= concurrency) {
        ready.push(work);
        continue;
      }
      work.isQueued = false;
      if (this.#plan.order !== 'none' && this.source.interrupted.has(work.partition)) continue;
      const task = this.#nextOf(work);
      if (task === undefined) {
        if (work.isOver) this.#partitions.delete(keyOf(work.partition));
        continue;
      }
      if (this.#plan.order !== 'partition') this.#enqueue(work);
      this.#runningCount += 1;
      task.startedMs = this.checkedMs;
      this.delivering();
      void runTask(task, work, this.#plan, this);
    }
  }

  #nextOf(work: PartitionWork): Task | undefined {
    try {
      return work.startNext(this.#state === 'failing');
    } catch (error) {
      this.fail(error);
      return undefined;
    }
  }

  /** The first failure counts, unless an earlier message of its partition fails, too. Only those are still retried. */
  #fail(failure: Failure): void {
    if (this.#state === 'running') this.#state = 'failing';
    const first = this.#failure ?? failure;
    const isEarlier = failure.work === first.work && (failure.index ?? 0) < (first.index ?? 0);
    this.#failure = isEarlier ? failure : first;
    const { work, index } = this.#failure;
    for (const one of this.#partitions.values()) one.endRetries(one === work ? index : 0);
  }

  #isOver(): boolean {
    if (this.#state === 'closed') return true;
    if (this.#runningCount > this.#abortedCount || this.waitsForTurn) return false;
    if (this.#state !== 'running') return true;
    if (this.isStarting) return false;
    if (this.source.ends.areReached()) return true;
    // Messages may be waiting for interrupted work.
    if (this.#runningCount === 0 && this.source.interrupted.count === 0)
      this.checkTimeout(() => this.#select(ALL).some((one) => one.hasWaitingMessages));
    return false;
  }

  #select(which: Selection): PartitionWork[] {
    return [...this.#partitions.values()].filter(({ partition }) => which(partition));
  }

  #enqueue(work: PartitionWork): void {
    if (work.isQueued) return;
    work.isQueued = true;
    this.#ready.push(work);
  }
}
