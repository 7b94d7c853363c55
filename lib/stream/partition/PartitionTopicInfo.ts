import type { StoredPosition, TopicIdentity } from '../../cluster/TopicIdentity';
import { ConnectorError } from '../../common/errors';
import { keyOf } from '../../common/partitionNames';
import type { TopicPartition } from '../../common/types';
import { NO_EPOCH } from '../../kafka/protocol/leaderEpoch';
import type { BlockingQueue } from '../BlockingQueue';
import { PartitionMemory } from '../memory/PartitionMemory';
import { CommitState } from './CommitState';
import { FetchCursor } from './FetchCursor';
import { LogHistory } from './LogHistory';
import { PartitionReader } from './PartitionReader';
import { NO_EVIDENCE, type StartEvidence } from './startOf';

/** Values of `endOffset`: no loop reads to the end, or the end is being looked up. */
export const NO_END = Number.POSITIVE_INFINITY;
export const END_UNKNOWN = -1;

/**
 * - `claimed`: this member owns it, so the application can seek and commit. Nothing is fetched yet.
 * - `awaitingListener`: a fetcher finds its position, but the rebalance listener may still seek.
 * - `listenerFailed`: the position may be wrong, so it waits for the next rebalance.
 * - `reading`: the only state in which messages are fetched and delivered.
 * - `draining`: a rebalance or shutdown waits for its messages in progress.
 * - `stopped`: that wait is over. The last commit follows.
 * - `releasing`: the application can no longer seek or commit. Commits that were requested earlier are still sent.
 * - `lost`: others may own it, so nothing is committed. The next rebalance waits for its messages in progress.
 * - `released`: only its positions are left, in case this member gets it back.
 */
export type PartitionState = (typeof OWNED)[number] | 'releasing' | 'lost' | 'released';

const RUNNING = ['awaitingListener', 'listenerFailed', 'reading'] as const;
const OWNED = ['claimed', ...RUNNING, 'draining', 'stopped'] as const;

/** The states from which each state can be entered. */
const ENTERED_FROM: Readonly<Record<PartitionState, readonly PartitionState[]>> = {
  claimed: ['released'],
  awaitingListener: ['claimed', 'stopped'],
  listenerFailed: ['awaitingListener'],
  reading: ['claimed', 'stopped', 'awaitingListener'],
  draining: ['claimed', ...RUNNING],
  stopped: ['draining'],
  releasing: OWNED,
  lost: OWNED,
  released: ['releasing', 'lost'],
};

/**
 * The states in which a request to enter each state is expected, but has no effect. A request that is in neither table
 * is a bug.
 */
const IGNORED_IN: Readonly<Partial<Record<PartitionState, readonly PartitionState[]>>> = {
  // A new partition is already in this state when its first claim is recorded.
  claimed: ['claimed'],
  // A shutdown or rebalance stops every partition that the member remembers. That includes partitions that an earlier
  // attempt has stopped, and partitions that the member has lost or given up.
  draining: ['draining', 'stopped', 'releasing', 'lost', 'released'],
  // The same partitions are reported as stopped afterwards. A partition can also be lost and released while it drains.
  stopped: ['stopped', 'releasing', 'released'],
};

/**
 * A partition of this member (Scala's PartitionTopicInfo). It has three parts: the fetchers move `fetch`, the loops move
 * `reader`, and `OffsetCommits` moves `commits`. Everything that concerns more than one of them is in this class.
 *
 * stored <= processed <= delivered <= fetched, except after `seek`, resets, and commits of explicit offsets.
 */
export class PartitionTopicInfo implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The consumer thread that receives the messages, and the queue of its stream. */
  readonly threadId: string;
  readonly queue: BlockingQueue;
  /** Its part of `queued.max.bytes`. */
  readonly memory: PartitionMemory;
  readonly fetch: FetchCursor;
  readonly reader: PartitionReader = new PartitionReader(this);
  readonly commits: CommitState = new CommitState(this.reader);

  #state: PartitionState = 'claimed';
  #claims = 0;
  /** The call of the rebalance listener that it waits for. */
  #listener: Promise<boolean> | undefined;
  #isPaused = false;
  #isHeld = false;
  #evidence = NO_EVIDENCE;
  #failure: ConnectorError | null = null;
  #hasThrown = false;
  #endOffset = NO_END;
  /** The target of a reset to an earlier offset that waits in the reader; null if there is none. */
  #rewindTo: number | null = null;
  /** The position that `auto.offset.reset` has set, because none was stored. Null after any other jump. */
  #lookedUpOffset: number | null = null;

  constructor(at: TopicPartition & { readonly threadId: string }, queue: BlockingQueue, fetchBytes: number) {
    this.topic = at.topic;
    this.partition = at.partition;
    this.threadId = at.threadId;
    this.queue = queue;
    this.memory = new PartitionMemory(keyOf(at), queue.budget);
    this.fetch = new FetchCursor(this.reader.history, fetchBytes);
  }

  // --- the state ------------------------------------------------------------------------------------------------

  get state(): PartitionState {
    return this.#state;
  }

  get isOwned(): boolean {
    return this.#isIn(OWNED);
  }

  /** Whether the fetchers have it. */
  get isRunning(): boolean {
    return this.#isIn(RUNNING);
  }

  /** Whether a rebalance must wait for its messages in progress. */
  get isDraining(): boolean {
    return this.#state === 'draining' || this.#state === 'lost';
  }

  /** How often it has been claimed. A commit is valid only within the claim that has requested it. */
  get claims(): number {
    return this.#claims;
  }

  /** Decides where it starts if it has no position. */
  get evidence(): StartEvidence {
    return this.#evidence;
  }

  /**
   * Changes the state, unless `next` cannot follow the current state. An unexpected request emits a process warning,
   * which fails the specs and the fault schedules. It does not throw, because a rebalance would catch the error and retry.
   */
  enter(next: PartitionState): void {
    if (!this.#isIn(ENTERED_FROM[next])) {
      if (this.#isIn(IGNORED_IN[next] ?? [])) return;
      const text = `${keyOf(this)} cannot go from the state "${this.#state}" to "${next}". This is a bug in the connector`;
      process.emitWarning(text, { code: 'ZKCONSUMER_ILLEGAL_TRANSITION' });
      return;
    }
    this.#state = next;
    if (this.isDraining) this.reader.discard();
    else if (!this.isRunning) {
      // The position is final only after the drain.
      this.#applyRewind();
      this.#fetchAgain();
    }
    this.queue.changed(this);
  }

  claim(evidence = NO_EVIDENCE): void {
    this.#claims += 1;
    this.#evidence = evidence;
    this.enter('claimed');
  }

  /** @param listener - a rebalance listener that is still running. Resolves with whether it has succeeded. */
  start(listener?: Promise<boolean>): void {
    this.#listener = listener;
    this.enter(listener === undefined ? 'reading' : 'awaitingListener');
    void listener?.then((hasSucceeded) => {
      if (this.#listener === listener && this.#state === 'awaitingListener')
        this.enter(hasSucceeded ? 'reading' : 'listenerFailed');
    });
  }

  // --- what keeps it from being read ----------------------------------------------------------------------------

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Whether new work waits, because the stored offset is being renewed. Fetching goes on. */
  get isHeld(): boolean {
    return this.#isHeld;
  }

  get isFetchPaused(): boolean {
    return this.#state !== 'reading' || this.#isPaused;
  }

  get isDeliveryPaused(): boolean {
    const end = this.#endOffset;
    return this.isFetchPaused || this.#isHeld || (end !== NO_END && (end === END_UNKNOWN || this.isAtEnd));
  }

  /** Whether more of it may be fetched now. */
  get hasSpace(): boolean {
    return !this.memory.isFull && this.queue.accepts(this);
  }

  /** Why nothing is fetched; null while it is read. Cleared by `seek` or the next claim. */
  get failure(): ConnectorError | null {
    return this.#failure;
  }

  /** Whether a loop has received that failure. */
  get hasThrown(): boolean {
    return this.#hasThrown;
  }

  /** Where the current loop stops (`until: 'end'`). */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** Whether the current loop has read all that it wants. */
  get isAtEnd(): boolean {
    const position = this.reader.deliveredOffset;
    if (this.#state !== 'reading' || this.#endOffset === END_UNKNOWN) return false;
    if (position === null || !this.isBeyondEnd(position)) return false;
    // A position beyond the end may be out of range, and about to be reset. Only a fetch can tell.
    return (
      position === this.#endOffset || position <= this.highWatermark || position < (this.fetch.offset ?? 0)
    );
  }

  /** Whether the current loop leaves this offset to the next one. The end applies only after a waiting rewind. */
  isBeyondEnd(offset: number): boolean {
    return offset >= this.#endOffset && this.#rewindTo === null;
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.queue.changed(this);
  }

  setHeld(isHeld: boolean): void {
    this.#isHeld = isHeld;
    // Most held partitions are idle, and thousands of them should not wake the fetchers in every interval.
    if (!this.reader.isEmpty) this.queue.changed(this);
  }

  setEnd(endOffset: number): void {
    this.#endOffset = endOffset;
    this.queue.changed(this);
  }

  /** Nothing more is fetched until a seek. A loop receives the error after the fetched messages. */
  fail(error: ConnectorError): void {
    this.#setFailure(error);
    this.fetch.stop(error.code === 'OFFSET_OUT_OF_RANGE' ? (error.context.nextOffset ?? Infinity) : Infinity);
    this.reader.add({ kind: 'failure', error });
  }

  // --- the position ---------------------------------------------------------------------------------------------

  get highWatermark(): number {
    return this.fetch.highWatermark;
  }

  /** The epoch of the fetch position. A leader with an older one has been deposed. */
  get knownEpoch(): number {
    const { offset, history } = this.fetch;
    return offset === null || history.topic?.isGone === true ? NO_EPOCH : history.epochBefore(offset);
  }

  /** Starts at the stored position. If that could not be read, the partition waits. */
  startAt(stored: StoredPosition | null | ConnectorError): void {
    this.#setFailure(ConnectorError.is(stored) ? stored : null);
    if (ConnectorError.is(stored)) return;
    const history = new LogHistory(stored?.topic ?? this.reader.history.topic, stored);
    this.reader.moveTo(stored?.nextOffset ?? null, history);
    this.commits.startAt(stored?.nextOffset ?? null);
    this.#fetchAgain();
  }

  /** Continues after the last message that `before` has processed, or at a later position that was committed explicitly. */
  continueFrom(before: PartitionTopicInfo): void {
    const { processedOffset: next, history } = before.reader;
    this.commits.continueFrom(before.commits);
    this.reader.moveTo(next === null ? null : Math.max(next, this.commits.committedOffset ?? next), history);
    this.#lookedUpOffset = before.#lookedUpOffset;
    this.#fetchAgain();
  }

  /** Called at a claim and for each new leader, with the current topic. If that has replaced another one, the positions are forgotten. */
  bind(topic: TopicIdentity): void {
    this.forgetIfGone();
    this.reader.history.bind(topic);
    this.fetch.bind(topic);
  }

  /** Forgets all positions and everything that is fetched or in progress, if they belong to a topic that is gone. */
  forgetIfGone(): void {
    const { topic } = this.reader.history;
    if (topic?.isGone !== true) return;
    this.commits.topicGone();
    this.fetch.foundEnds(-1, -1);
    this.#setFailure(null);
    this.reader.moveTo(null, new LogHistory(topic));
    this.#fetchAgain();
  }

  /** Earlier fetches and deliveries no longer count. If the topic was created again, the offset is one of the new topic. */
  seek(nextOffset: number): void {
    const { topic } = this.reader.history;
    this.#setFailure(null);
    this.#rewindTo = null;
    this.commits.forgetTruncation();
    this.#jump(nextOffset, new LogHistory(topic?.isGone === true ? null : topic));
    this.#fetchAgain();
  }

  /** Whether a commit of this position must replace one that `auto.offset.reset` has chosen, or is about to. */
  overridesAutoReset(nextOffset: number): boolean {
    const position = this.reader.deliveredOffset;
    if (position === null) return this.#failure === null || this.#failure.code === 'OFFSET_MISSING';
    return position === this.#lookedUpOffset && nextOffset < position;
  }

  /** Continues fetching at another offset: there was none yet, it is out of range, or the log was truncated before it. */
  reset(to: number, history: LogHistory): void {
    const { fetch, reader } = this;
    const from = fetch.offset ?? fetch.outOfRangeOffset;
    const isCaughtUp = reader.processedOffset === from && reader.history === fetch.history;
    fetch.resetTo(to, history);
    if (to < (from ?? 0)) this.#rewindTo = Math.min(to, this.#rewindTo ?? to);
    if (!isCaughtUp) {
      reader.add({ kind: 'reset', nextOffset: to, history });
      return;
    }
    // No message is left to process. The position moves at once, so that a rebalance before the next one keeps it.
    this.#jump(to, history);
    if (from === null) this.#lookedUpOffset = to;
    reader.discard();
    this.queue.changed(this);
  }

  /**
   * Called by a loop when all messages that it has taken are done. Only then may the position pass offsets without
   * messages, or follow a reset: earlier, it would skip unfinished messages.
   *
   * @throws ConnectorError if the partition cannot be read
   */
  catchUp(): void {
    while (!this.isFetchPaused) {
      this.reader.passGap();
      const next = this.reader.takeNotice(this.isDeliveryPaused);
      if (next === undefined) return;
      if (next.kind === 'reset') {
        this.#jump(next.nextOffset, next.history);
        continue;
      }
      if (next.kind === 'failure') {
        this.#failure = next.error;
        this.#hasThrown = true;
        this.fetch.stop();
        this.reader.discard();
      }
      throw next.error;
    }
  }

  #isIn(states: readonly PartitionState[]): boolean {
    return states.includes(this.#state);
  }

  #setFailure(error: ConnectorError | null): void {
    this.#failure = error;
    this.#hasThrown = false;
  }

  #jump(nextOffset: number, history: LogHistory): void {
    if (this.#rewindTo !== null) this.commits.truncated(nextOffset);
    if (history === this.fetch.history) this.#rewindTo = null;
    this.#lookedUpOffset = null;
    this.commits.jumped(nextOffset);
    this.reader.moveTo(nextOffset, history);
  }

  /** Follows a rewind that no loop has reached, because the next owner may not find it again. */
  #applyRewind(): void {
    const { deliveredOffset, processedOffset } = this.reader;
    const to = this.#rewindTo;
    if (to !== null && (deliveredOffset ?? 0) > to)
      this.#jump(Math.min(to, processedOffset ?? to), this.fetch.history);
  }

  /** Discards what was fetched, and continues after the last delivered message. */
  #fetchAgain(): void {
    this.#rewindTo = null;
    this.reader.discard();
    this.fetch.restartAt(this.reader.deliveredOffset, this.reader.history);
    this.queue.changed(this);
  }
}

/** Selects some partitions of a stream. */
export type Selection = (partition: PartitionTopicInfo) => boolean;

export const ALL: Selection = () => true;
