import { TOPIC_KIND, type Cell } from '../cells';
import type { Target } from '../limits';

/** The last release with the Scala connector. It includes Jackson. */
export const SCALA_KAFKA = '1.1.1';
/** A newer broker would convert each message to the old format for the Scala connector, on the same cores. */
export const CLUSTER_KIND = { kafka: '0.10.2.2', latencyMs: 0 } as const;
/** About 100 µs on a Xeon with 2 GHz. */
export const COMPUTING_STEPS = 30_000;

export interface WorkCell extends Cell {
  /** For how many times as fast two threads are as the event loop. */
  readonly target: Target;
}

const TOPIC = { ...TOPIC_KIND, ...CLUSTER_KIND, kind: 'work' } as const;

/** Each takes the event loop about five seconds. In a shorter run, compiling would hide the difference. */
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
