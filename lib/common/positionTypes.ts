import type { TopicPartition } from './types';

/** The argument of `seek`: a partition, and the position at which to continue reading it. */
export interface SeekTarget extends TopicPartition {
  /**
   * Where to continue: an offset, the start of the log (`smallest` or `earliest`), its end (`largest` or `latest`), or
   * a Date. A Date means the first message with that timestamp or a later one, or the end of the log if there is no
   * such message. All following messages are delivered, even those with older timestamps. After compaction or
   * `kafka-delete-records`, a Date can lead to an earlier message. It can also lie beyond a transaction that is still
   * open, and delivery then waits for that transaction to end.
   *
   * A number is always an offset. If it lies before the start of the log, the partition continues as after retention.
   */
  readonly nextOffset: number | 'smallest' | 'earliest' | 'largest' | 'latest' | Date;
}

/**
 * A position as `seek` and `commitOffsets` accept it. The offset may be a bigint or a string, because database drivers
 * return 64-bit integers in those forms.
 */
export interface NextOffsetLike extends TopicPartition {
  /** The offset of the next message to read: a number, a bigint or a string of digits, up to `Number.MAX_SAFE_INTEGER`. */
  readonly nextOffset: number | bigint | string;
}

/**
 * An entry in the argument of `pause` and `resume`: either one partition, or `{ topic }` for all partitions of a topic,
 * including partitions that are assigned later.
 */
export type PauseTarget =
  | TopicPartition
  | {
      /** The topic whose partitions are all paused or resumed. */
      readonly topic: string;
      /** Must be absent when the entry refers to a whole topic. */
      readonly partition?: never;
      /** Not allowed. To select several partitions, pass one entry for each partition. */
      readonly partitions?: never;
    };
