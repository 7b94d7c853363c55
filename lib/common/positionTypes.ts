import type { TopicPartition } from './types';

/** Where `seek` continues. */
export interface SeekTarget extends TopicPartition {
  /**
   * An offset, the start of the log (`smallest` or `earliest`), its end (`largest` or `latest`), or a time. A time stands
   * for the first message that is at least as new, or for the end if there is none.
   */
  readonly nextOffset: number | 'smallest' | 'earliest' | 'largest' | 'latest' | Date;
}

/** A position as `seek` and `commitOffsets` accept it. Database drivers return 64-bit integers as bigints or as text. */
export interface NextOffsetLike extends TopicPartition {
  /** The offset of the next message to read: a number, a bigint or a string of digits, up to `Number.MAX_SAFE_INTEGER`. */
  readonly nextOffset: number | bigint | string;
}

/** What `pause` and `resume` take: one partition, or with `{ topic }` all partitions of a topic, including later ones. */
export type PauseTarget =
  TopicPartition | { readonly topic: string; readonly partition?: never; readonly partitions?: never };
