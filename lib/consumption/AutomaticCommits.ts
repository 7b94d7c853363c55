import { backoff } from '../common/backoff';
import { Deadline } from '../common/Deadline';
import { delay } from '../common/delay';
import { namesOf } from '../common/partitionNames';
import type { TopicPartition } from '../common/types';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import { NotKnownYet, type WriteOptions } from '../offsets/OffsetStore';
import type { PartitionTopicInfo } from '../stream/partition/PartitionTopicInfo';
import type { ClaimedPartitions } from './ClaimedPartitions';
import { wantedOf, wantedRestores, type OffsetCommits, type WantedCommit } from './OffsetCommits';
import { PartialBatches } from './PartialBatches';
import { Renewals } from './Renewals';
import type { Streams } from './Streams';

/** After failures to store positions. */
const BACKOFF = { firstMs: 100, maxMs: 5_000 };
/** How long `createMessageStreams` waits for the first positions. */
const POSITIONS_LIMIT_MS = 5_000;
const ONCE = { retryOnFailure: false };

/** The commits that a member makes by itself. They never pass a message that is not processed. */
export class AutomaticCommits {
  readonly partialBatches: PartialBatches;
  readonly renewals: Renewals;
  readonly #context: Context;
  readonly #partitions: Pick<ClaimedPartitions, 'claim' | 'owned' | 'ownedAmong'>;
  readonly #commits: OffsetCommits;
  readonly #isEnabled: boolean;
  /** False if only the application may choose positions (`auto.offset.reset=none`). */
  readonly #mayChoose: boolean;
  /** These wake `storeFirstPositions` and `untilPositioned`. */
  readonly #found = new Wakeup();
  readonly #changed = new Wakeup();

  constructor(
    context: Context,
    partitions: ClaimedPartitions,
    commits: OffsetCommits,
    streams: Pick<Streams, 'activityOf'>,
  ) {
    this.#context = context;
    this.#partitions = partitions;
    this.#commits = commits;
    this.partialBatches = new PartialBatches(context.logger);
    this.renewals = new Renewals(context, partitions, commits, streams);
    this.#isEnabled = context.config['auto.commit.enable'];
    this.#mayChoose = context.config['auto.offset.reset'] !== 'none';
  }

  /** Stores the positions after the last processed messages of those partitions that are owned. */
  storeProcessed(partitions: Iterable<TopicPartition>, options: WriteOptions): Promise<void> {
    const owned = this.#partitions.ownedAmong(partitions);
    for (const partition of owned) this.partialBatches.onAutomaticCommit(partition);
    const wanted = wantedOf(owned, ({ reader }) => reader.processedOffset);
    return this.#commits.commit(this.#partitions.claim, wanted, options);
  }

  /**
   * Stores the seeks that came after the last commit, so that they also hold for the next owner. With manual commits, it
   * keeps the stored offsets instead: it restores those that have disappeared, and renews the others. Never rejects.
   */
  async storeAtRelease(partitions: readonly PartitionTopicInfo[]): Promise<void> {
    if (!this.#isEnabled) {
      await Promise.all([this.#restoreAtRelease(partitions), this.renewals.renewNow(partitions)]);
      return;
    }
    const sought = partitions.filter(({ commits }) => commits.hasNewJump);
    if (sought.length === 0) return;
    await this.storeProcessed(sought, { retryOnFailure: true }).catch((error: unknown) => {
      const text = `the new positions of ${namesOf(sought)} could not be committed, so the next owner starts at the old ones`;
      this.#context.logger.error(text, { error });
    });
  }

  /**
   * Corrects stored positions that the log has lost, or that have only offsets without messages before them. An
   * application that commits nothing gets no commits.
   */
  async correctStored(partitions: Iterable<TopicPartition>): Promise<void> {
    const owned = this.#partitions
      .ownedAmong(partitions)
      .filter(({ commits }) => this.#isEnabled || commits.isManual);
    // The start of a new topic is a valid position, although its leader may not be known yet.
    const wanted = wantedOf(owned, ({ commits }) => commits.correctedOffset(this.#mayChoose)).map((one) =>
      one.identity?.isGone === true ? { ...one, identity: null } : one,
    );
    if (wanted.length > 0) await this.#commits.commit(this.#partitions.claim, wanted, ONCE);
  }

  /**
   * Writes the offsets again that the store has lost since this member last owned these partitions. Otherwise the next
   * owner would follow `auto.offset.reset`. Tries until the signal is aborted, and never rejects.
   */
  async restoreMissing(partitions: Iterable<TopicPartition>, signal: AbortSignal): Promise<void> {
    const { logger } = this.#context;
    const missing = (): WantedCommit[] => wantedRestores(this.#partitions.ownedAmong(partitions));
    if (missing().length === 0) return;
    logger.warn(
      `the stored offsets of ${namesOf(missing())} have disappeared, so this member stores its last commits again. ` +
        'To move a group to other offsets, stop it first',
    );
    for (let retries = 0; !signal.aborted && missing().length > 0; retries += 1) {
      await this.#commits.commit(this.#partitions.claim, missing(), ONCE).catch((error: unknown) => {
        const text = 'the offsets that have disappeared could not be stored; trying again';
        logger[retries === 0 && !signal.aborted ? 'warn' : 'debug'](text, { error });
      });
      if (missing().length > 0) await delay(backoff(retries, BACKOFF), signal);
    }
  }

  /** Called when positions have been set or cannot be read, or when there is a new claim. */
  readonly positionsChanged = (): void => {
    this.#found.wake();
    this.#changed.wake();
  };

  /**
   * Stores the positions that `auto.offset.reset` sets at once, until the signal is aborted. Otherwise, after a crash,
   * `largest` would be looked up again, and the messages in between would be skipped. Never rejects.
   */
  async storeFirstPositions(signal: AbortSignal): Promise<void> {
    const isOver = (): boolean => signal.aborted;
    let failures = 0;
    while (this.#isEnabled && !isOver()) {
      // Commits skip the positions of a topic that is gone, until the fetcher has replaced them.
      const unstored = this.#partitions.owned.filter(
        ({ commits, reader }) => commits.isUnstored && reader.history.topic?.isGone !== true,
      );
      if (unstored.length === 0) {
        failures = 0;
        await this.#found.wait(signal);
        continue;
      }
      try {
        await this.storeProcessed(unstored, ONCE);
        this.#changed.wake();
        // A commit that skips a position needs no I/O. Repeating it at once would block the event loop for good.
        if (unstored.some(({ commits }) => commits.isUnstored))
          await this.#found.wait(signal, backoff(failures, BACKOFF));
      } catch (error) {
        if (isOver()) return;
        const text = `first positions of ${namesOf(unstored)} could not be stored; trying again`;
        this.#context.logger[failures === 0 ? 'warn' : 'debug'](text, { error });
        await delay(backoff(failures++, BACKOFF), signal);
      }
    }
  }

  /**
   * Resolves when each claimed partition has a position (stored, with automatic commits) or has failed. From then on no
   * new message is skipped. After a few seconds, it logs a warning that names the other partitions, and resolves.
   */
  async untilPositioned(signal: AbortSignal): Promise<void> {
    const hasClaim = (): boolean => this.#partitions.claim !== null;
    if (!hasClaim()) return;
    const deadline = new Deadline(POSITIONS_LIMIT_MS);
    this.#found.wake(); // the rebalance listener may have moved positions
    while (!signal.aborted) {
      const missing = this.#partitions.owned.filter((partition) => !this.#isPositioned(partition));
      const { leftMs } = deadline;
      if (missing.length === 0 && (hasClaim() || leftMs <= 0)) return;
      if (leftMs <= 0) {
        const { config, logger } = this.#context;
        const risk =
          config['auto.offset.reset'] === 'largest'
            ? ', but with auto.offset.reset=largest (or latest), messages that arrive before it succeeds may be skipped'
            : '';
        logger.warn(
          `the streams are ready, except for ${namesOf(missing)}: their start position has not been received from the brokers ` +
            `or has not been stored yet. This is retried${risk}`,
        );
        return;
      }
      await this.#changed.wait(signal, leftMs);
    }
  }

  async #restoreAtRelease(partitions: readonly PartitionTopicInfo[]): Promise<void> {
    const missing = wantedRestores(partitions);
    if (missing.length === 0) return;
    await this.#commits
      .commit(this.#partitions.claim, missing, { retryOnFailure: true })
      .catch((error: unknown) => {
        const text = `the offsets of ${namesOf(missing)} have disappeared and could not be stored again, so the next owner follows auto.offset.reset`;
        this.#context.logger.error(text, { error });
      });
  }

  #isPositioned({ failure, reader, commits }: PartitionTopicInfo): boolean {
    if (failure !== null) return !(failure instanceof NotKnownYet);
    // The application's seek cannot be waited for.
    if (reader.processedOffset === null) return !this.#mayChoose;
    return !this.#isEnabled || !commits.isUnstored;
  }
}
