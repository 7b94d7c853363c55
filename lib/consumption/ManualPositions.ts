import { delay } from '../common/delay';
import { closedError, ConnectorError } from '../common/errors';
import { partitionGiven, partitionsGiven, pauseTargetsGiven } from '../common/partitionArguments';
import { keyOf } from '../common/partitionNames';
import type { PauseTarget, SeekTarget } from '../common/positionTypes';
import type { NextOffset, TopicPartition } from '../common/types';
import type { Context } from '../config/Context';
import type { BlockingQueue } from '../stream/BlockingQueue';
import type { Consumption } from './Consumption';

/** The pause before `seek` tries again after a rebalance. */
const SEEK_PAUSE_MS = 50;
const YEAR_MS = 365 * 24 * 60 * 60 * 1000;

export interface ManualPositionsOptions {
  readonly consumption: Consumption;
  /** Waits if a rebalance has released the partitions and not claimed them again yet. */
  readonly untilClaimed: () => Promise<void>;
  readonly hasStreams: () => boolean;
  /** Whether the current call comes from the application's rebalance listener. */
  readonly isListener: () => boolean;
}

/** The application's commits, seeks and pauses, which may come at any point of a rebalance. */
export class ManualPositions {
  readonly #context: Context;
  readonly #options: ManualPositionsOptions;

  constructor(context: Context, options: ManualPositionsOptions) {
    this.#context = context;
    this.#options = options;
  }

  async commitDelivered(): Promise<void> {
    const { consumption } = this.#options;
    // Await only if necessary: messages that are delivered after this call must not be included.
    if (!consumption.isClaimed) await this.#options.untilClaimed();
    this.#assertClaimed();
    return consumption.commitDelivered();
  }

  /** Commits what the stream with this queue has processed. */
  async commitStream(queue: BlockingQueue): Promise<void> {
    const { consumption } = this.#options;
    if (!consumption.isClaimed) await this.#options.untilClaimed();
    this.#assertClaimed();
    return consumption.commitStream(queue);
  }

  async commitExactly(offsets: Iterable<NextOffset>): Promise<void> {
    const { consumption } = this.#options;
    const given = partitionsGiven(offsets, 'commitOffsets takes a list of { topic, partition, nextOffset }');
    if (!consumption.isClaimed) await this.#options.untilClaimed();
    return consumption.commitExactly(given);
  }

  async seek(to: SeekTarget): Promise<void> {
    const { consumption, untilClaimed, isListener } = this.#options;
    const { signal, logger } = this.#context;
    partitionGiven(to, 'seek takes { topic, partition, nextOffset }');
    if (typeof to.nextOffset === 'number' && Math.abs(to.nextOffset - Date.now()) < YEAR_MS)
      logger.warn(
        `seek takes ${to.nextOffset} as an offset, but it looks like a time. To start at a time, pass a Date`,
      );
    if (isListener() && consumption.isCooperative && consumption.isDelivering(to))
      logger.warn(
        `the rebalance listener seeks ${keyOf(to)}, which has stayed with this member and is still being read, so messages may be ` +
          'repeated or skipped. In a cooperative member, seek only the partitions that the listener is called with',
      );
    if (!consumption.isClaimed) await untilClaimed();
    while (!(await consumption.seek(to, to.nextOffset))) {
      // The rebalance waits for its listener, which therefore cannot wait for the rebalance.
      if (isListener()) throw beingReleased(to);
      if (signal.aborted) throw closedError();
      await untilClaimed();
      await delay(SEEK_PAUSE_MS, signal); // the attempt may have failed after it stopped the fetchers
    }
  }

  pause(partitions: Iterable<PauseTarget>): void {
    this.#options.consumption.pause(pauseTargetsGiven('pause', partitions));
  }

  resume(partitions: Iterable<PauseTarget>): void {
    this.#options.consumption.resume(pauseTargetsGiven('resume', partitions));
  }

  #assertClaimed(): void {
    const { consumption, hasStreams, isListener } = this.#options;
    // In the rebalance listener it is no error if there is nothing to store.
    if (consumption.isClaimed || !hasStreams() || isListener()) return;
    const text = 'no partition is claimed at the moment, because the last rebalance failed';
    throw new ConnectorError('COMMIT_FAILED', text);
  }
}

function beingReleased({ topic, partition }: TopicPartition): ConnectorError {
  const text = `${topic}/${partition} is being released, so its offsets cannot be looked up`;
  return new ConnectorError('NOT_OWNED', text, { topic, partition });
}
