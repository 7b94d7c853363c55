import type { TopicIdentity } from '../../cluster/TopicIdentity';
import { NO_EPOCH } from '../../kafka/protocol/leaderEpoch';
import type { EpochRange } from '../../kafka/records/messageSet';
import type { LogHistory } from './LogHistory';

/**
 * What leaders have said about the fetch position:
 *
 * - `valid`: nothing against it.
 * - `doubted`: one has called it out of range. That leader may have been deposed.
 * - `outOfRange`: it was called so again, and `auto.offset.reset` applies.
 * - `reset`: `auto.offset.reset` has set it. If it is out of range before any message, the broker contradicts itself.
 */
type FetchStatus = 'valid' | 'doubted' | 'outOfRange' | 'reset';

/** Where and how much a partition is fetched next. */
export class FetchCursor {
  #offset: number | null = null;
  #history: LogHistory;
  #status: FetchStatus = 'valid';
  #validatedEpoch = NO_EPOCH;
  #revision = 0;
  #sizeBytes: number;
  #neededBytes = 0;
  #endsInDamage = false;
  #highWatermark = -1;
  #readableEnd = -1;

  constructor(history: LogHistory, sizeBytes: number) {
    this.#history = history;
    this.#sizeBytes = sizeBytes;
  }

  /** The next offset to fetch; null until `auto.offset.reset` has been looked up. */
  get offset(): number | null {
    return this.#status === 'outOfRange' ? null : this.#offset;
  }

  /** The offset that is not in the broker's log, until its replacement has been looked up. */
  get outOfRangeOffset(): number | null {
    return this.#status === 'outOfRange' ? this.#offset : null;
  }

  /** The log that the offset belongs to. It differs from the reader's while a reset waits there. */
  get history(): LogHistory {
    return this.#history;
  }

  get status(): FetchStatus {
    return this.#status;
  }

  /** The epoch of the leader whose log is known to contain that history. */
  get validatedEpoch(): number {
    return this.#validatedEpoch;
  }

  /** Increased when fetching restarts or stops. Responses to earlier requests no longer count. */
  get revision(): number {
    return this.#revision;
  }

  /** The number of bytes to request. It grows while a message does not fit. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** A smaller fetch would not contain the next message; 0 unless one was too small. */
  get neededBytes(): number {
    return this.#neededBytes;
  }

  /** Whether the fetched data ends with a damaged part. Another fetch would only return it again. */
  get endsInDamage(): boolean {
    return this.#endsInDamage;
  }

  /** The offset after the last message of the partition, as of the last fetch. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** The end for the lag: with `read_committed` the last stable offset. Also updated while nothing is fetched. */
  get readableEnd(): number {
    return this.#readableEnd;
  }

  foundEnds(highWatermark: number, readableEnd: number): void {
    this.#highWatermark = highWatermark;
    this.#readableEnd = readableEnd;
  }

  /** The partition has a new leader, which may have the offset that the last one lacked. */
  bind(topic: TopicIdentity): void {
    this.#history.bind(topic);
    if (this.#status === 'outOfRange') this.#status = 'doubted';
    else if (this.#status === 'reset') this.#status = 'valid';
  }

  validated(leaderEpoch: number): void {
    this.#validatedEpoch = leaderEpoch;
  }

  /** The leader has accepted the offset. */
  accepted(): void {
    if (this.#status === 'doubted') this.#status = 'valid';
  }

  /** The leader has called the offset out of range. The first time, it is validated again before that is believed. */
  refused(): void {
    this.#status = this.#status === 'doubted' ? 'outOfRange' : 'doubted';
    if (this.#status === 'doubted') this.#validatedEpoch = NO_EPOCH;
  }

  /** A fetch has brought not even one complete message. */
  needs(neededBytes: number): void {
    this.#neededBytes = neededBytes;
  }

  resize(sizeBytes: number): void {
    this.#sizeBytes = sizeBytes;
  }

  /** A fetch has brought everything before this offset. */
  advance(
    offset: number,
    fetched: { readonly epochs: readonly EpochRange[]; readonly damaged: boolean },
  ): void {
    this.#history.record(this.#offset ?? offset, fetched.epochs);
    this.#offset = offset;
    this.#status = 'valid';
    this.#neededBytes = 0;
    this.#endsInDamage = fetched.damaged;
  }

  restartAt(offset: number | null, history: LogHistory): void {
    this.#revision += 1;
    this.#offset = offset;
    if (history !== this.#history) this.#validatedEpoch = NO_EPOCH;
    this.#history = history;
    this.#status = 'valid';
    this.#neededBytes = 0;
    this.#endsInDamage = false;
  }

  resetTo(offset: number, history: LogHistory): void {
    const isAutoReset = this.offset === null;
    this.restartAt(offset, history);
    if (isAutoReset) this.#status = 'reset';
  }

  /** @param end - of the log. With the watermark of a longer one, a loop would take a position beyond it for its end. */
  stop(end = Infinity): void {
    this.#revision += 1;
    this.#status = 'valid';
    this.foundEnds(Math.min(this.#highWatermark, end), Math.min(this.#readableEnd, end));
  }
}
