export type Loop =
  | 'for await'
  | 'pipeline'
  | 'batches'
  | 'forEach by partition'
  | 'forEach by key'
  | 'forEach unordered'
  | 'forEachBatch';

export type Keys = 'even' | 'Zipf' | 'hot' | 'clustered' | 'interleaved';

/** How long the handler takes. A time without "per batch" is per message. */
export type Handler = `${number} ms` | 'heavy tail' | `${number} ms per batch`;

export interface Workload {
  readonly change: keyof typeof GROUPS;
  readonly loop: Loop;
  readonly keys: Keys;
  readonly handler: Handler;
}

/**
 * The group for each kind of change. A deploy replaces each member, and a join hands the only partition to a second
 * member. Even partitions start with `backlog` messages, and odd ones get live messages, so that each member of a
 * deploy owns both kinds.
 */
export const GROUPS = {
  deploy: { members: 3, partitions: 24, backlog: 12_000 },
  join: { members: 1, partitions: 1, backlog: 50_000 },
} as const;

export const RUN = {
  valueBytes: 200,
  concurrency: 10,
  /**
   * How long the group runs undisturbed before and after the change. A full batch at 50 ms per message fits into this
   * time.
   */
  calmMs: 60_000,
  /**
   * Replaces `calmMs` for handlers of 500 ms. In a shorter time, what a loop reads ahead at its start would inflate the
   * throughput.
   */
  longCalmMs: 600_000,
  /** The pause between the end of one rebalance and the next step of a deploy. */
  stepMs: 3_000,
  /**
   * The interval between live messages. It is not a multiple of a handler's duration, so that live messages arrive at
   * all points of a partition's turn.
   */
  liveIntervalMs: 470,
} as const;

export interface Figures {
  /** How often the handler finished a message that it had finished before. */
  readonly repeats: number;
  readonly lost: number;
  /** The throughput of the whole group before the change, not counting repeated messages. */
  readonly perSecondBefore: number;
  /** The throughput over the whole run: before, during and after the change. */
  readonly perSecond: number;
  /** The longest wait of a live message between two rebalances. Null without live messages. */
  readonly liveWaitMs: number | null;
}

export const nameOf = ({ change, loop, keys, handler }: Workload): string =>
  `${change}, ${loop}, ${keys} keys, ${handler}`;
