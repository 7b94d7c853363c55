import type { ConnectorError } from '../../common/errors';
import type { Message } from '../../common/types';
import type { Alarm } from '../Alarm';
import type { MessageDecoder } from '../decoders';
import type { Loop } from '../Loop';
import { bytesOf } from '../partition/PartitionReader';
import type { PartitionTopicInfo } from '../partition/PartitionTopicInfo';
import { DueTimes } from './DueTimes';
import { KeyOrder } from './KeyOrder';
import { UnmarkedBatches } from './UnmarkedBatches';
import type { Schedule } from './plans';
import { takeBelow, Task, type Outcome, type TaskContext } from './Task';

const NO_MESSAGES = [] as const;

const STATE_AFTER = {
  done: 'done',
  split: 'waiting',
  left: 'waiting',
  interrupted: 'unfinished',
  failed: 'unfinished',
} as const;

/** What the partitions of one loop share. */
export interface WorkSource {
  readonly schedule: Schedule;
  readonly loop: Pick<Loop<unknown, unknown>, 'take' | 'catchUp' | 'safeSize'>;
  readonly raw: MessageDecoder<Buffer, Buffer>;
  readonly alarm: Alarm;
}

/**
 * The tasks of one partition: which one may start next, and how far the position may move.
 *
 * The position is always that of the oldest unfinished task, so no commit can pass it. Calls that are still running
 * after a seek or an interruption no longer move the position, but later messages still wait for them as `order` says.
 */
export class PartitionWork {
  /** Whether it waits for a turn in its loop. */
  isQueued = false;
  /** Of tasks that have ended. */
  readonly spareContexts: TaskContext[] = [];

  readonly #source: WorkSource;
  readonly #schedule: Schedule;
  /** Null unless the order is `key`. */
  readonly #keys: KeyOrder | null;
  /** Null without `notBefore`. */
  readonly #dueTimes: DueTimes | null;
  /** A rebalance may replace it while interrupted calls are still running. */
  #partition: PartitionTopicInfo;
  /** Those of the reader when the tasks were read. */
  #jumps: number;
  /** The position after the newest task; null if there was none. */
  #nextOffset: number | null = null;
  /** The ends of the list of tasks, which starts with the oldest unfinished one. */
  #oldest: Task | null = null;
  #newest: Task | null = null;
  /** In no particular order. */
  readonly #running: Task[] = [];
  /** Batches that were split, and whose rest has not started yet. */
  readonly #split: Task[] = [];
  readonly #unmarked: UnmarkedBatches;
  #nextIndex = 0;
  /** The highest index that has been started. */
  #startedIndex = -1;
  /** The lowest index that has ended unfinished. */
  #unfinishedIndex = Infinity;

  constructor(partition: PartitionTopicInfo, source: WorkSource) {
    this.#partition = partition;
    this.#jumps = partition.reader.jumps;
    this.#source = source;
    this.#schedule = source.schedule;
    this.#unmarked = new UnmarkedBatches(source.alarm);
    this.#keys = source.schedule.order === 'key' ? new KeyOrder() : null;
    const { notBefore } = source.schedule;
    this.#dueTimes = notBefore === undefined ? null : new DueTimes(notBefore, source.alarm);
  }

  get partition(): PartitionTopicInfo {
    return this.#partition;
  }

  get running(): readonly Task[] {
    return this.#running;
  }

  /** The task that the position waits for. */
  get oldest(): Task | null {
    return this.#oldest;
  }

  /** Whether nothing more is read until the oldest task is done. */
  get isFull(): boolean {
    const ahead = this.#oldest === null ? 0 : this.#nextIndex - this.#oldest.index - this.#running.length;
    return ahead >= this.#schedule.maxAhead || this.#keys?.isFull === true;
  }

  /** Whether later tasks have started while the oldest one still waits. */
  get hasOvertaken(): boolean {
    return this.#oldest?.state === 'waiting' && this.#oldest.index < this.#startedIndex;
  }

  /** Whether it has messages that only wait for their time. */
  get hasWaitingMessages(): boolean {
    const { isDeliveryPaused, reader } = this.#partition;
    return !isDeliveryPaused && (!this.#unmarked.isEmpty || reader.isDelayed);
  }

  /** Whether the partition is gone, and nothing is left of its work. */
  get isOver(): boolean {
    return !this.#partition.isRunning && this.#oldest === null && this.#running.length === 0;
  }

  /** False from the start of a rebalance or shutdown. */
  get #isOpen(): boolean {
    return this.#partition.state === 'reading';
  }

  /** Unfinished tasks below this index have been overtaken, and can still move the position. */
  get #overtakenBelow(): number {
    return Math.min(this.#startedIndex, this.#unfinishedIndex);
  }

  /** Drops all tasks if the position has been moved, or the partition was claimed anew. */
  followSeek(partition = this.#partition): void {
    if (partition === this.#partition && partition.reader.jumps === this.#jumps) return;
    this.#partition = partition;
    this.#reset();
  }

  /** Whether the work may still be called for a task that has been started. Before a release, only for an overtaken one. */
  wants({ isVoid, index }: Task): boolean {
    return !isVoid && (this.#isOpen || index < this.#overtakenBelow);
  }

  /** The work gets a batch that ends here. If all of it may count without a mark, a commit inside it deserves a warning. */
  handOver(nextOffset: number): void {
    if (this.#schedule.autoMark) this.#partition.reader.markWorkEnd(nextOffset);
  }

  /** Moves the position after a mark. */
  followMark(): void {
    this.followSeek();
    this.#movePosition();
  }

  /**
   * Starts the next task, if there is one that may start.
   *
   * @param isFailing - whether the loop has failed. It still finishes the messages before the failed one, so that the
   *   next loop can start there.
   * @throws ConnectorError if the partition cannot be read, and the error of `notBefore`
   */
  startNext(isFailing: boolean): Task | undefined {
    this.followSeek();
    if (this.#partition.isPaused || (isFailing && this.#unfinishedIndex === Infinity)) return undefined;
    if (this.#schedule.order === 'partition' && this.#running.length > 0) return undefined;
    // Before a release, only overtaken tasks start. Otherwise the next owner would repeat the ones that overtook them.
    const isOpen = this.#isOpen && !isFailing;
    if (isOpen && this.#partition.isHeld) return undefined;
    const below = isOpen ? Infinity : this.#overtakenBelow;
    const task =
      takeBelow(this.#split, below) ?? this.#keys?.takeReady(below) ?? (isOpen ? this.#next() : undefined);
    if (task === undefined) return undefined;
    task.state = 'running';
    task.slot = this.#running.push(task) - 1;
    if (task.index > this.#startedIndex) this.#startedIndex = task.index;
    if (!this.#isOpen) {
      task.endRetries();
      task.drain();
    }
    return task;
  }

  /** Whether the next task of the partition, or of this key, waits only for this one. */
  mayContinueAfter(task: Task): boolean {
    if (task.isVoid || this.#partition.isHeld || this.#partition.reader.jumps !== this.#jumps) return false;
    if (this.#keys !== null) return this.#keys.isAwaited(task) && !this.#partition.isFetchPaused;
    return this.#schedule.order === 'partition' && task === this.#oldest;
  }

  /** `end` and `startNext` in one step, for such a task. Does nothing if there is no next message at hand. */
  continueAfter(task: Task): Task | undefined {
    if (this.#keys !== null) {
      this.end(task, 'done');
      return this.startNext(false);
    }
    const messages = this.#take();
    if (messages === undefined) return undefined;
    this.#partition.reader.markProcessed((messages[0] as Message).offset);
    task.reuseFor(messages, (this.#startedIndex = this.#nextIndex++));
    return task;
  }

  /** Called when a task no longer runs. */
  end(task: Task, outcome: Outcome): void {
    const state = STATE_AFTER[outcome];
    this.followSeek();
    const last = this.#running.pop();
    if (last !== undefined && last !== task) this.#running[(last.slot = task.slot)] = last;
    task.state = state;
    // An unfinished task keeps its key, so that later messages cannot overtake it.
    if (state === 'done' || task.isVoid) this.#keys?.release(task);
    if (task.isVoid) return;
    if (state === 'done') task.messages = NO_MESSAGES;
    else if (outcome === 'split') this.#split.push(task);
    else if (outcome === 'left') this.#unmarked.add(task);
    else this.#unfinishedIndex = Math.min(this.#unfinishedIndex, task.index);
    this.#movePosition();
  }

  /** See `KeyOrder.unpin`. */
  unpinWaiting(): void {
    this.#keys?.unpin();
  }

  /** Ends the retries of the running tasks from this index on. */
  endRetries(fromIndex = 0): void {
    for (const task of this.#running) if (task.index >= fromIndex) task.endRetries();
  }

  /** A rebalance or shutdown begins. */
  stop(): void {
    this.#drain((task) => this.wants(task));
  }

  /** The loop is ending. */
  abort(): void {
    this.#drain(() => false);
  }

  /** Why the oldest task cannot finish before a release, if it is not for lack of time. */
  whyUnfinished(isStreamPaused: boolean): string | null {
    if (this.#oldest?.state === 'unfinished') return 'its work has thrown, and its partition is released';
    if (this.#oldest !== null && this.#unmarked.has(this.#oldest))
      return 'the work has not marked it, so the later batches that have overtaken it are repeated';
    if (!this.hasOvertaken || !(isStreamPaused || this.#partition.isPaused)) return null;
    return 'its partition is released during a pause, so the later messages that have overtaken it are repeated';
  }

  /** The partition is given up. Returns the offsets of the interrupted tasks, lowest first. */
  interrupt(reason: ConnectorError): number[] {
    this.followSeek();
    const offsets = this.#unfinished()
      .filter(({ index, state }) => state !== 'waiting' || index < this.#startedIndex)
      .map(({ offset }) => offset);
    this.#reset();
    for (const task of this.#running) task.abort(reason);
    return offsets;
  }

  /** The loop has ended. The next one continues with the unfinished messages. */
  putBack(): void {
    this.followSeek();
    const { reader } = this.#partition;
    reader.markWorkEnd(null);
    // After a rebalance they are fetched again.
    if (this.#isOpen) reader.unread(this.#unfinished().flatMap(({ messages }) => messages));
  }

  /** Asks the running tasks to end soon. Nobody waits for the decoders of messages that the work will not get. */
  #drain(isWanted: (task: Task) => boolean): void {
    this.endRetries();
    for (const task of this.#running) {
      task.drain();
      if (!isWanted(task)) task.decoding?.cancel();
    }
  }

  /** What the work has left comes before new messages. */
  #next(): Task | undefined {
    if (this.#unmarked.isEmpty) return this.#read();
    const task = this.#unmarked.take();
    if (this.#schedule.order === 'none') return task ?? this.#read();
    if (task !== undefined) this.#extend(task);
    return task;
  }

  /** The work may have left the task's messages because it needs the following ones, too. Adds those that are at hand and fit. */
  #extend(task: Task): void {
    const { reader, queue, isDeliveryPaused } = this.#partition;
    const { maxMessages } = this.#schedule;
    // Work that has marked nothing may need more messages than is safe. It would never get further without them.
    const size =
      task.callsWithoutMark > 0 ? maxMessages : this.#source.loop.safeSize(this.#partition, maxMessages);
    const count = size - task.messages.length;
    const batchBytes = queue.budget.batchBytes / this.#schedule.concurrency;
    const bytes = task.messages.reduce((left, message) => left - bytesOf(message), batchBytes);
    if (isDeliveryPaused || count <= 0 || bytes <= 0 || this.#dueTimes?.holdsBack(reader) === true) return;
    reader.fill(this.#source.raw, count, bytes);
    const more = this.#taken(reader.take(this.#source.raw, count, bytes, this.#dueTimes?.isDue));
    task.messages = [...task.messages, ...(more ?? [])];
  }

  #take(): Message[] | undefined {
    const { loop, raw, schedule } = this.#source;
    const dueTimes = this.#dueTimes;
    if (dueTimes?.holdsBack(this.#partition.reader) === true) return undefined;
    return this.#taken(
      loop.take(this.#partition, raw, schedule.maxMessages, schedule.concurrency, dueTimes?.isDue),
    );
  }

  #taken(messages: Message[] | undefined): Message[] | undefined {
    if (messages !== undefined) this.#nextOffset = (messages[messages.length - 1] as Message).offset + 1;
    return messages;
  }

  #read(): Task | undefined {
    const partition = this.#partition;
    while (!this.isFull) {
      const messages = this.#take();
      if (messages === undefined) {
        // Errors wait until the earlier messages are done.
        if (this.#oldest === null) {
          this.#dueTimes?.assertNoError(partition.reader);
          this.#source.loop.catchUp(partition);
        }
        this.followSeek();
        if (partition.isDeliveryPaused || !partition.reader.open()) break;
        continue;
      }
      const key = this.#keys === null ? '' : (messages[0]?.key?.toString('latin1') ?? '');
      const task = new Task(messages, this.#nextIndex++, key);
      if (this.#newest === null) this.#oldest = task;
      else this.#newest.next = task;
      this.#newest = task;
      // An earlier loop may have finished the messages just before this one, out of order.
      if (task === this.#oldest) partition.reader.markProcessed(task.offset);
      if (this.#keys === null || this.#keys.acquire(task)) return task;
    }
    return undefined;
  }

  #movePosition(): void {
    while (this.#oldest?.state === 'done') {
      const done: Task = this.#oldest;
      this.#oldest = done.next;
      done.next = null; // a spare context must not keep all later tasks in memory
    }
    if (this.#oldest === null) this.#newest = null;
    this.#partition.reader.markProcessed(this.#oldest === null ? this.#nextOffset : this.#oldest.offset);
  }

  #unfinished(): Task[] {
    const tasks: Task[] = [];
    for (let task = this.#oldest; task !== null; task = task.next)
      if (task.state !== 'done') tasks.push(task);
    return tasks;
  }

  #reset(): void {
    for (const task of this.#running) {
      task.isVoid = true;
      task.decoding?.cancel();
    }
    this.endRetries();
    this.#keys?.reset(this.#running);
    this.#split.length = 0;
    this.#unmarked.clear();
    this.#oldest = this.#newest = null;
    this.#unfinishedIndex = Infinity;
    this.#nextOffset = null;
    this.#jumps = this.#partition.reader.jumps;
    this.#partition.reader.markWorkEnd(null);
  }
}
