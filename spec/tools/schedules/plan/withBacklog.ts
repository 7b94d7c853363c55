import type { Draw } from '../../../support/Draw';
import type { MemberPlan, Schedule } from './Schedule';

/**
 * The two topics of the backlog test, which only one member reads. Each partition of `BACKLOG_TOPIC` gets an equally
 * large backlog, and `IDLE_TOPIC` stays idle.
 */
export const BACKLOG_TOPIC = 'backlog';
const IDLE_TOPIC = 'idle';
/**
 * Each partition's backlog is `writes` times `messagesPerWrite` messages. `readMs` is how long the member gets to read
 * it, which is enough for the slowest kind of loop.
 */
export const BACKLOG = { writes: 40, messagesPerWrite: 5, readMs: 12_000 };
/** At most this many messages fit into `FETCH_BYTES`. */
export const MESSAGES_PER_FETCH = 15;
const FETCH_BYTES = 500;

const LOOPS = ['for await', 'batches', 'forEach', 'forEachBatch'] as const;

/**
 * Adds a final step to the schedule, in which one member reads a backlog. `turn` selects the API that the member reads
 * with, cycling through `LOOPS`. The caller derives `turn` from the schedule's random seed, so that a few seeds cover
 * all four APIs.
 */
export function withBacklog(draw: Draw, schedule: Schedule, turn: number): Schedule {
  const [model] = schedule.members;
  if (model === undefined) return schedule;
  const name = 'm99';
  const loop = LOOPS[turn % LOOPS.length] ?? 'for await';
  // With these partition counts, some brokers lead partitions of both topics, and others lead only partitions of
  // `BACKLOG_TOPIC`.
  const topics = { [BACKLOG_TOPIC]: draw.between(3, 4), [IDLE_TOPIC]: draw.between(1, 2) };
  const reader: MemberPlan = {
    ...model,
    name,
    subscription: 'names',
    topics: Object.keys(topics),
    threads: 1,
    loop,
    order: loop.startsWith('forEach') ? draw.one(['partition', 'key', 'none']) : 'partition',
    workMs: 20,
    habits: {
      ...model.habits,
      calls: [],
      listener: null,
      marks: false,
      fillMs: 0,
      decodeMs: 0,
      endsLoops: false,
    },
    latency: { frameMs: draw.one([0, 5]), writeMs: 0 },
    settings: {
      ...model.settings,
      'consumer.id': name,
      'client.id': name,
      'fetch.message.max.bytes': FETCH_BYTES,
    },
  };
  return { ...schedule, backlog: { reader, topics } };
}
