import type { PartitionReader } from './PartitionReader';

/** Stored, it means that there is no position, to all clients and in both stores. */
const NO_OFFSET = -1;

/** What the offset store contains for a partition, and which positions it still needs. */
export class CommitState {
  readonly #reader: PartitionReader;
  #storedOffset: number | null = null;
  #committedOffset: number | null = null;
  /** Positions whose commit has failed since the last successful one. If only the response was lost, they are stored. */
  readonly #unconfirmed = new Set<number>();
  #isMissing = false;
  #failure: unknown = null;
  #isManual = false;
  /** The target of a new jump; null if there is none. */
  #jumpOffset: number | null = null;
  /** Delivered offsets that the log has lost in its last truncation, or with its topic. New messages now have them. */
  #truncation: { readonly from: number; readonly to: number; isStored: boolean } | null = null;

  constructor(reader: PartitionReader) {
    this.#reader = reader;
  }

  /** What the store contains, as far as this member last wrote or read it; null: nothing. */
  get storedOffset(): number | null {
    return this.#storedOffset;
  }

  /** Whether the store has lost `storedOffset`, so that it must be written again. */
  get isMissing(): boolean {
    return this.#isMissing;
  }

  /** Positions up to this one need no commit; null after a jump, because the next commit may then go back. */
  get committedOffset(): number | null {
    return this.#committedOffset;
  }

  /** Why the last commit has failed; null if it has not. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Whether the application has committed a position since this member got the partition. */
  get isManual(): boolean {
    return this.#isManual;
  }

  /**
   * Whether the position has jumped, and no commit has stored it or used up its retries for it. That includes a jump to
   * the stored position, which a pending commit may be about to replace.
   */
  get hasNewJump(): boolean {
    return this.#jumpOffset !== null;
  }

  /** Whether the position has jumped (by a reset or seek) and not been stored since. */
  get isUnstored(): boolean {
    const { processedOffset } = this.#reader;
    if (processedOffset === null || this.#committedOffset !== null) return false;
    // A commit moves past a gap, so that is the offset to compare with the stored one.
    return this.needs(this.#reader.pastGap(processedOffset));
  }

  /** Whether the application has received more than what is stored, as far as we know. */
  get isAhead(): boolean {
    return this.#reader.deliveredOffset !== this.#storedOffset || this.#unconfirmed.size > 0;
  }

  /** Whether this position must be stored. */
  needs(nextOffset: number): boolean {
    if (nextOffset === this.#storedOffset && this.#isMissing) return true;
    if (nextOffset === this.#storedOffset && this.#unconfirmed.size === 0) return false;
    return this.#committedOffset === null || nextOffset > this.#committedOffset;
  }

  /** Whether the store can contain this position without another member having written it. */
  mayHaveStored(offset: number | null): boolean {
    return offset === this.#storedOffset || (offset !== null && this.#unconfirmed.has(offset));
  }

  /** Whether the offset points into a truncated part of the log. */
  isTruncated(nextOffset: number): boolean {
    return nextOffset > (this.#reader.deliveredOffset ?? 0) && nextOffset <= (this.#truncation?.to ?? -1);
  }

  /**
   * What must replace the stored position, because the log has lost it or has no message there; null if nothing.
   *
   * @param mayChoose - false if only the application may say where a topic that was created again starts
   */
  correctedOffset(mayChoose: boolean): number | null {
    if (this.#truncation?.isStored === true) return mayChoose ? this.#truncation.from : NO_OFFSET;
    const stored = this.#storedOffset;
    return stored !== null && this.#reader.pastGap(stored) > stored ? this.#reader.pastGap(stored) : null;
  }

  requested(
    nextOffset: number,
    { isManual, isRetried }: { readonly isManual: boolean; readonly isRetried: boolean },
  ): void {
    if (isRetried) this.#coverJump(nextOffset);
    this.#isManual ||= isManual;
  }

  /** @param jumps - the reader's, from before the request. A position from before a seek does not limit later ones. */
  stored(nextOffset: number, jumps: number): void {
    this.found(nextOffset === NO_OFFSET ? null : nextOffset);
    if (jumps !== this.#reader.jumps) return;
    this.#committedOffset = nextOffset;
    this.#coverJump(nextOffset);
    if (this.#truncation !== null) this.#truncation.isStored = false;
  }

  /** The commit of this position has not succeeded, though the position may have been stored. */
  notStored(nextOffset: number, error: unknown = this.#failure): void {
    this.#unconfirmed.add(nextOffset);
    this.#failure = error;
  }

  /** Sets what the store contains. */
  found(offset: number | null): void {
    this.#storedOffset = offset;
    this.#unconfirmed.clear();
    this.#isMissing = false;
    this.#failure = null;
  }

  /** The store has no offset, although this member knows that it had `storedOffset`. */
  foundMissing(): void {
    this.#isMissing = this.#storedOffset !== null;
  }

  startAt(stored: number | null): void {
    this.found(stored);
    this.#committedOffset = stored;
  }

  continueFrom(before: CommitState): void {
    this.#committedOffset = before.#committedOffset;
    this.#isManual = before.#isManual;
    this.#truncation = before.#truncation;
  }

  jumped(nextOffset: number): void {
    this.#committedOffset = null;
    this.#jumpOffset = nextOffset;
  }

  /** The log has lost the messages from this offset on. */
  truncated(from: number): void {
    const isStored = this.#truncation?.isStored === true || (this.#storedOffset ?? 0) > from;
    this.#truncation = { from, to: this.#reader.deliveredOffset ?? from, isStored };
  }

  /** The messages that `before` has delivered were in a cluster that ours has replaced. */
  replaces(before: CommitState): void {
    this.#truncation = { from: 0, to: before.#reader.deliveredOffset ?? 0, isStored: false };
  }

  forgetTruncation(): void {
    this.#truncation = null;
  }

  topicGone(): void {
    if (this.#reader.deliveredOffset !== null) this.truncated(0);
    // If a rebalance still finds it in the store, nobody else has written it.
    if (this.#storedOffset !== null) this.#unconfirmed.add(this.#storedOffset);
    this.#storedOffset = this.#committedOffset = null;
    this.#isMissing = false;
  }

  /** Work from before a seek may still commit its own, earlier position. That does not store the seek. */
  #coverJump(nextOffset: number): void {
    if (nextOffset >= (this.#jumpOffset ?? 0)) this.#jumpOffset = null;
  }
}
