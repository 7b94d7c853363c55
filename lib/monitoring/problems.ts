import type { MonotonicMs } from '../common/delay';
import type { ConnectorError } from '../common/errors';
import type { MigrationPhase } from '../common/events';
import type { TopicPartition } from '../common/types';

/**
 * The kinds of problems. docs/reference/monitoring.md says when each is reported, with these exceptions:
 *
 * - `STREAM_STALLED` comes at once if a stream loses its partitions for exceeding `max.poll.interval.ms`.
 * - If new loops keep failing at a message, `STREAM_STALLED` lasts until that message or its window is processed, or
 *   its partition is paused, sought or given up. It also ends after 30 s without a failure, or after twice the time
 *   between the last two failures, if that is longer. A window that a rebalance interrupts has not failed.
 * - Failures in different partitions count together once three loops have failed without finishing any message.
 * - `NO_TOPIC` can take 30 s longer to appear or clear if the metadata comes from the brokers, as in a coordinator group.
 * - `NO_SESSION` clears only when the member has rejoined, which slow work can delay by `rebalance.drain.timeout.ms`.
 */
export type HealthProblemCode =
  | 'NOT_RUNNING'
  | 'NO_SESSION'
  | 'REBALANCE_FAILED'
  | 'LISTENER_STALLED'
  | 'MIGRATION_STALLED'
  | 'NO_TOPIC'
  | 'NO_PARTITION'
  | 'NO_OWNER'
  | 'NO_LEADER'
  | 'NO_POSITION'
  | 'BROKER_UNREACHABLE'
  | 'FETCH_EMPTY'
  | 'PARTITION_FAILED'
  | 'STREAM_STALLED'
  | 'COMMIT_FAILED';

/** Something that keeps messages from being read or committed. */
export interface HealthProblem {
  /** The kind of problem. */
  readonly code: HealthProblemCode;
  /** What is wrong. */
  readonly message: string;
  /** When the problem began. */
  readonly since: Date;
  /**
   * What to do about the problem. While a coordinator group rebalances without an error, the advice names a crashed
   * member as the likely cause, although another member may only be slow to rejoin.
   */
  readonly advice: string;
  /** The affected partitions. Empty if the problem concerns the member as a whole. */
  readonly partitions: readonly TopicPartition[];
}

/**
 * The result of `connector.health()`. After the first call, a member of a ZooKeeper group lists the group's owner znodes
 * every few seconds, which adds a little load on ZooKeeper.
 */
export interface Health {
  /** True if there are no problems. */
  readonly ok: boolean;
  /** The current problems, oldest first. */
  readonly problems: readonly HealthProblem[];
  /**
   * The phase of the group's migration. It is present only with `group.membership=migrating`, once the phase is known.
   */
  readonly migrationPhase?: MigrationPhase;
}

/** A condition that holds right now, and that is reported as a health problem if it lasts longer than its threshold. */
export interface Symptom extends Pick<HealthProblem, 'code' | 'message'> {
  /**
   * Identifies what the symptom is about, such as a stream or a broker, to distinguish symptoms with the same code. A
   * symptom with a different subject counts as a new symptom, whose duration starts at 0.
   */
  readonly subject?: string;
  /** When the symptom began. Default: when the health check first noticed it. */
  readonly sinceMs?: MonotonicMs;
  readonly partitions?: readonly TopicPartition[];
  /** If set, `thresholdMs` and `advice` override the defaults that `PROBLEMS` has for the code. */
  readonly thresholdMs?: number;
  readonly advice?: string;
  /** Set if the symptom may come from waiting for a broker: the latest error, or null if there is none yet. */
  readonly cause?: ConnectorError | null | undefined;
}

/**
 * The threshold and advice for each problem code. A symptom is reported as a problem only once it has lasted for
 * `thresholdMs`, because short disruptions are normal during a leader election or a rebalance. `advice` tells the user
 * what to do about the problem.
 */
export const PROBLEMS: Readonly<
  Record<HealthProblemCode, { readonly thresholdMs: number; readonly advice: string }>
> = {
  NOT_RUNNING: {
    thresholdMs: 0,
    advice: 'Wait for createMessageStreams, or create a new connector if this one has ended.',
  },
  NO_SESSION: {
    thresholdMs: 0,
    advice:
      'Check that the servers are running and reachable, and that nothing blocks the event loop. The connector reconnects by itself.',
  },
  REBALANCE_FAILED: {
    thresholdMs: 5_000,
    advice:
      'Check the cause in the message. If the servers are up, "zkconsumer verify" finds the member or node that blocks it. The connector keeps trying.',
  },
  LISTENER_STALLED: {
    thresholdMs: 2_000,
    advice:
      'Check the log for errors of the rebalance listener. If it is waiting, give its requests a time limit.',
  },
  MIGRATION_STALLED: {
    thresholdMs: 5_000,
    advice:
      'Run "zkconsumer migrate status", which says what the group is waiting for. ZooKeeper must be running.',
  },
  NO_TOPIC: { thresholdMs: 5_000, advice: 'Check its name, or create it.' },
  NO_PARTITION: {
    thresholdMs: 5_000,
    advice: 'Check the option partitions, or add partitions to the topic.',
  },
  NO_OWNER: {
    thresholdMs: 10_000,
    advice: 'Run "zkconsumer verify", and look for a member that is slow, stuck or stale.',
  },
  NO_LEADER: {
    thresholdMs: 5_000,
    advice: 'Start the brokers that have the replicas, and check that the topic still exists.',
  },
  NO_POSITION: {
    thresholdMs: 5_000,
    advice:
      'Check that the brokers are running, that the topic exists, and that this client may describe it. An open transaction ends after its transaction.timeout.ms at the latest.',
  },
  BROKER_UNREACHABLE: {
    thresholdMs: 5_000,
    advice:
      'Check that the broker is running and reachable, and that it accepts this client without throttling it.',
  },
  FETCH_EMPTY: {
    thresholdMs: 5_000,
    advice:
      "Check the broker's log, and its remote storage (remote.fetch.max.wait.ms). The connector keeps trying.",
  },
  PARTITION_FAILED: {
    thresholdMs: 0,
    advice: 'Remove the cause or skip the message with seek(), and start a new loop.',
  },
  STREAM_STALLED: {
    thresholdMs: 30_000,
    advice:
      'Check that a loop reads the stream, and what its processing is waiting for. If forEach is retrying it, the log has the error.',
  },
  COMMIT_FAILED: {
    thresholdMs: 0,
    advice:
      'Check the offset store and the permission to write to it. A crash now would repeat all messages since the last successful commit.',
  },
};
