import { ConnectorError } from '../common/errors';
import { keyOf } from '../common/partitionNames';
import type { LoopSettings } from './Loop';
import type { LoopFailures } from './LoopFailures';
import type { PartitionTopicInfo } from './partition/PartitionTopicInfo';

type Settings = Pick<LoopSettings, 'threadId' | 'logger'>;

interface Break {
  readonly offset: number;
  /** The partition's count of seeks and resets. After another one, the same offset is read anew, so counting starts over. */
  readonly seekCount: number;
  /** How many times in a row a loop was left there. */
  readonly count: number;
}

/**
 * Gives a new loop the message or batch at which the last `for await` loop was left. An iterator cannot tell `break`
 * from an error in the loop body, so that message may have failed.
 *
 * A program that takes one message per loop would then get the same one for ever, so the second repeat is an error.
 * Later ones are not, because a program that retries a failing message must be able to go on.
 */
export class RedeliveryAfterBreak {
  readonly #settings: Settings;
  readonly #failures: LoopFailures;
  /** For each partition, the message at which a loop was last left. */
  readonly #breaks = new WeakMap<PartitionTopicInfo, Break>();
  #hasWarned = false;

  constructor(settings: Settings, failures: LoopFailures) {
    this.#settings = settings;
    this.#failures = failures;
  }

  /**
   * Called before a new loop starts, with the partition of the message at which the last one was left.
   *
   * @param firstOffset - the offset of that message, or of the first message of that batch
   * @throws ConnectorError LOOP_LEFT_TWICE
   */
  repeat(partition: PartitionTopicInfo, firstOffset: number): void {
    const { seekCount } = partition.reader;
    const position = partition.repeatUnfinished();
    // If the position has moved back to where the log was truncated, the next loop gets a different message.
    const isTruncated = partition.reader.seekCount !== seekCount;
    if (position === null || !partition.isOwned || isTruncated) return;
    this.#failures.add([partition]);
    // The position can be at a transaction marker before the message, or inside a batch that was partly committed.
    const offset = Math.max(position, firstOffset);
    const last = this.#breaks.get(partition);
    const count = last?.offset === offset && last.seekCount === seekCount ? last.count + 1 : 1;
    this.#breaks.set(partition, { offset, seekCount, count });
    if (count === 2) {
      const context = { topic: partition.topic, partition: partition.partition, offset };
      throw new ConnectorError('LOOP_LEFT_TWICE', this.#describe('left twice', partition, offset), context);
    }
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    this.#settings.logger.warn(this.#describe('left', partition, offset));
  }

  #describe(how: 'left' | 'left twice', partition: PartitionTopicInfo, offset: number): string {
    return (
      `a loop over the stream of ${this.#settings.threadId} was ${how} at offset ${offset} of ${keyOf(partition)}, so the next loop ` +
      `gets that message again. If the message was done, end the loop by aborting its signal instead of break or return`
    );
  }
}
