import { TOPIC_KIND, type Cell } from '../cells';
import type { Target } from '../limits';

/**
 * The last Kafka release with the old ZooKeeper-based Scala consumer. Its jars include Jackson, which ScalaClient.java
 * needs to parse JSON.
 */
export const SCALA_KAFKA = '1.1.1';
/**
 * The "threads" benchmark uses a Kafka 0.10 broker. A newer broker would convert each message to the old format for
 * Kafka's Scala consumer, and that conversion would take CPU time away from the consumer on the same machine.
 */
export const CLUSTER_KIND = { kafka: '0.10.2.2', latencyMs: 0 } as const;
/** The simulated CPU work per message, in steps of a xorshift random number generator: about 100 µs on a 2 GHz Xeon. */
export const COMPUTING_STEPS = 30_000;

export interface WorkCell extends Cell {
  /** The minimum speedup: the throughput with two worker threads, divided by the throughput on the event loop. */
  readonly target: Target;
}

const TOPIC = { ...TOPIC_KIND, ...CLUSTER_KIND, kind: 'work' } as const;

/**
 * The workloads of the "threads" benchmark. Each takes about five seconds without worker threads. In a shorter run, JIT
 * compilation would hide the speedup from worker threads.
 */
export const WORK_CELLS: readonly WorkCell[] = [
  {
    ...TOPIC,
    name: 'computing',
    messages: 48_000,
    steps: COMPUTING_STEPS,
    target: { bound: 'at least', limit: 1.6 },
  },
  { ...TOPIC, name: 'JSON.parse', messages: 1_200_000, target: { bound: 'at least', limit: 0.9 } },
];
