export type Loop =
  | 'for await'
  | 'pipeline'
  | 'batches'
  | 'forEach by partition'
  | 'forEach by key'
  | 'forEach unordered'
  | 'forEachBatch';

export type Keys = 'even' | 'Zipf' | 'hot' | 'clustered' | 'interleaved';

/** How long the handler takes. A plain time is for each message. */
export type Handler = `${number} ms` | 'heavy tail' | `${number} ms per batch`;

export interface Workload {
  readonly change: keyof typeof GROUPS;
  readonly loop: Loop;
  readonly keys: Keys;
  readonly handler: Handler;
}

/**
 * A deploy replaces each member, and a join hands the only partition to a second member. Even partitions have a backlog of
 * this many messages, and odd ones get live messages, so that each member of a deploy has both.
 */
export const GROUPS = {
  deploy: { members: 3, partitions: 24, backlog: 12_000 },
  join: { members: 1, partitions: 1, backlog: 50_000 },
} as const;

export const RUN = {
  valueBytes: 200,
  concurrency: 10,
  /** Before and after the change. A full batch at 50 ms per message fits into it. */
  calmMs: 60_000,
  /** The same for calls of 500 ms. In less time, what a loop reads ahead at its start would pass for lasting speed. */
  longCalmMs: 600_000,
  /** From the end of one rebalance to the next step of a deploy. */
  stepMs: 3_000,
  /** No multiple of a handler's time, so that live messages arrive at all points of a turn. */
  liveIntervalMs: 470,
} as const;

export interface Figures {
  /** How often the handler finished a message that it had finished before. */
  readonly repeats: number;
  readonly lost: number;
  /** Distinct messages of the whole group, before the change. */
  readonly perSecondBefore: number;
  /** The same before, during and after it. */
  readonly perSecond: number;
  /** The longest wait of a live message between two rebalances. Null without live messages. */
  readonly liveWaitMs: number | null;
}

export const nameOf = ({ change, loop, keys, handler }: Workload): string =>
  `${change}, ${loop}, ${keys} keys, ${handler}`;
