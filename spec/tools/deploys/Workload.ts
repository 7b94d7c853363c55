export type Loop =
  | 'for await'
  | 'pipeline'
  | 'batches'
  | 'forEach by partition'
  | 'forEach by key'
  | 'forEach unordered'
  | 'forEachBatch';

export type Keys = 'even' | 'Zipf' | 'hot' | 'clustered' | 'interleaved';

/**
 * How long the message handler takes: a fixed time per message ('50 ms') or per batch ('50 ms per batch'). 'heavy tail'
 * means a random time per message that is usually short, but can reach a minute.
 */
export type Handler = `${number} ms` | 'heavy tail' | `${number} ms per batch`;

export interface Workload {
  readonly change: keyof typeof GROUPS;
  readonly loop: Loop;
  readonly keys: Keys;
  readonly handler: Handler;
}

/**
 * The size of the consumer group and its topic in each scenario. In a `deploy`, the members are replaced one by one. In
 * a `join`, a second member joins and takes over the only partition.
 *
 * Each even-numbered partition starts with `backlog` messages. The odd-numbered ones get a steady flow of new ("live")
 * messages instead. The two kinds alternate so that every member in a deploy owns some of each.
 */
export const GROUPS = {
  deploy: { members: 3, partitions: 24, backlog: 12_000 },
  join: { members: 1, partitions: 1, backlog: 50_000 },
} as const;

export const RUN = {
  valueBytes: 200,
  concurrency: 10,
  /**
   * How long the group runs undisturbed before and after the deploy or join. This is long enough to process a full
   * batch at 50 ms per message.
   */
  calmMs: 60_000,
  /**
   * How long the group runs undisturbed if the handler takes 500 ms per message. A consumer loop reads some messages
   * ahead when it starts, so it is faster at first than in the long run. Over the shorter `calmMs`, that fast start
   * would inflate the measured throughput.
   */
  longCalmMs: 600_000,
  /** The pause between the end of one rebalance and the next step of a deploy. */
  stepMs: 3_000,
  /**
   * The interval at which new messages are produced during the run. It is not a multiple of any handler's duration, so
   * that messages do not always arrive at the same point in the consumer's cycle through its partitions.
   */
  liveIntervalMs: 470,
} as const;

export interface Figures {
  /** How often the handler finished a message that it had finished before. */
  readonly repeats: number;
  readonly lost: number;
  /** The throughput of the whole group before the deploy or join, not counting repeated messages. */
  readonly perSecondBefore: number;
  /** The throughput over the whole run: before, during and after the deploy or join. */
  readonly perSecond: number;
  /**
   * The longest wait for the handler among the messages that were produced during the run. Time spent in rebalances
   * does not count. Null if the workload has only a backlog.
   */
  readonly liveWaitMs: number | null;
}

export const nameOf = ({ change, loop, keys, handler }: Workload): string =>
  `${change}, ${loop}, ${keys} keys, ${handler}`;
