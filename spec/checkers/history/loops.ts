/** Histories about the options of loops, and pauses. */
import type { Entry } from '../../tools/schedules/check/History';
import {
  assigned,
  call,
  COORDINATED,
  CREATED,
  CUT_OFF,
  event,
  fault,
  heartbeat,
  join,
  leftAgainDuringCommit,
  MIXED,
  partition,
  pause,
  produced,
  read,
  rewritten,
  SEEK,
  SOUGHT,
  started,
  STREAM_OF_A,
  TEN_SECONDS,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const SWAPPED: Lines = { first: read(120, 'A', 0), second: read(100, 'A', 1) };
/** A has one retry, and takes these steps with the second message. */
const failing = (...steps: ('work failed' | 'given up')[]): Lines => ({
  started: started('A', { loop: 'forEach', retries: 1 }),
  second: read(200, 'A', 1, 300),
  steps: steps.map((type, n) => ({
    atMs: 210 + n,
    member: 'A',
    type,
    partition,
    offset: 1,
    deliveredMs: 200,
  })),
});
/** A's loop has begun when the log had two messages. */
const endReached = (atMs: number, ...offsets: number[]): Entry[] => [
  CREATED,
  { atMs: 50, type: 'produced', partition, offset: 1, value: 'v1' },
  {
    atMs,
    type: 'end reached',
    ...STREAM_OF_A,
    sinceMs: 90,
    limits: offsets.map((offset) => ({ partition, offset })),
  },
];
/** The work on A's second message fails this often, and then succeeds. */
const retried = (count: number): Lines => ({
  ...failing(...Array.from({ length: count }, () => 'work failed' as const)),
  retries: Array.from({ length: count }, (_, n) => ({
    atMs: 210.5 + n,
    member: 'A',
    type: 'work retried',
    partition,
    offset: 1,
  })),
});
/** A's third loop has `until`, begins when the log has three messages, and gets only the last. It ends at `endMs`. */
const jobAfterLeaving = (endMs: number): Lines => ({
  produced: [CREATED, ...produced(50, 0, 1, 2)],
  third: read(400, 'A', 2, 450),
  end: { atMs: endMs, type: 'end reached', ...STREAM_OF_A, sinceMs: 395, limits: [] },
});
/** B's loop with `until` begins when the log has this many messages, and ends normally after B's shutdown. */
const endAtShutdown = (messages: number): Lines => ({
  CREATED,
  last: produced(19_000, messages - 1),
  end: {
    atMs: 20_060,
    member: 'B',
    type: 'end reached',
    scope: { thread: 'B-0', topic: 'a' },
    sinceMs: 19_500,
    limits: [],
  },
});
const TOPIC_MISSING: Entry = { atMs: 400, member: 'A', type: 'topic missing', topic: 'a', sinceMs: 300 };
const endWithoutPartitions = (atMs: number, member: string): Entry => ({
  atMs,
  member,
  type: 'end reached',
  scope: { thread: 'spare', topic: 'a' },
  sinceMs: atMs - 5,
  limits: [],
});
/** A is killed. C starts at this time, gets no partition, and ends its loop before B has taken over. */
const jobBesideCrash = (startedMs: number, endMs = 990): Lines => ({
  CREATED,
  endOfA: event(930, 'A', 'killed'),
  job: [started('C', { atMs: startedMs }), endWithoutPartitions(endMs, 'C')],
  assignedB: assigned(endMs + 10, 'B'),
  third: read(endMs + 110, 'B', 2),
});
/** B pauses the partition's topic, and removes the streams of this one, before it gets the partition. */
const removedInPause = (topic: string): Lines => ({
  pause: pause(500, 1200, { topic: 'a' }, 'B'),
  removal: (['removing', 'streams ending', 'removed'] as const).map((type) => ({
    atMs: 600,
    member: 'B',
    type,
    topic,
  })),
});

export const WRONG = {
  'in order': {
    'swapped messages': [SWAPPED],
    'a message that starts before the previous one has finished': [{ third: read(1100, 'B', 2, 13_500) }],
  },
  'delays hold': {
    'a message that is not due yet': [
      { delay: { atMs: 150, member: 'A', type: 'delayed', partition, offset: 1, untilMs: 300 } },
    ],
  },
  'concurrency holds': {
    'a call without a slot': [{ call: { atMs: 200, member: 'A', type: 'too many calls', count: 2 } }],
  },
  'retries are counted': {
    'a call of onFailure before the last retry': [failing('work failed', 'given up')],
    'a call of onFailure during a drain': [
      {
        ...failing('work failed', 'work failed', 'given up'),
        drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 205 },
      },
    ],
    'one retry too many': [failing('work failed', 'work failed', 'work failed')],
  },
  'until holds': {
    'a normal end of a loop that a shutdown has left unfinished': [endAtShutdown(5)],
    'the same if a rebalance had just released the partition': [
      { ...endAtShutdown(5), leaving: event(20_055, 'B', 'leaving') },
    ],
    'a normal end at a shutdown, although the topic is missing': [{ end: endWithoutPartitions(20_060, 'B') }],
    'CONNECTOR_CLOSED without a shutdown': [{ end: { atMs: 19_000, member: 'B', type: 'end missed' } }],
    'a loop without partitions that ends while a crashed owner has its session': [jobBesideCrash(940)],
    "a classic member's loop that ends beside a crashed owner in a mixed group": [
      { ...jobBesideCrash(940), join: join(950, 'C', []), mixed: heartbeat(-50, 'A', []) },
      MIXED,
    ],
    'a loop that ends before the end of the log': [{ end: endReached(160) }],
    'a loop that ends before its listed offset': [{ end: endReached(160, 2) }],
    'a message at the listed offset': [{ end: endReached(300, 1) }],
    'the same after a truncation above it': [{ ...rewritten('election', 2, 150), end: endReached(300, 1) }],
  },
  'pauses hold': {
    'a message of a paused partition': [{ pause: pause(150, 300, { partition }) }],
    'a message of a partition that is paused again at the moment of its resume': [
      { pause: [...pause(120, 150, { partition }), ...pause(150, 300, { partition })] },
    ],
    'a message of a paused stream': [{ pause: pause(150, 300, { thread: 'A-0', topic: null }) }],
    'a message of a topic that was paused before the rebalance': [
      { pause: pause(500, 1200, { topic: 'a' }, 'B') },
    ],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a loop that rejects for a missing topic': [{ TOPIC_MISSING }],
  'a surplus member that ends its loop, if the owner was alive when it started': [jobBesideCrash(500)],
  'a seek back just after a loop has reached its end': [
    {
      ...SOUGHT,
      second: read(200, 'A', 1, 799.5),
      end: endReached(799.5),
      seek: call(800, 800, SEEK, { place: 'timer' }),
    },
  ],
  'a message of a partition that was resumed in a paused topic': [
    { pause: [...pause(50, 800, { topic: 'a' }), ...pause(60, 70, { partition })] },
  ],
  'a truncated message at the listed offset of a loop': [
    { ...rewritten('election', 1, 150), end: endReached(300, 1) },
  ],
  'swapped messages with different keys, if the loop orders by key': [
    { ...SWAPPED, started: started('A', { order: 'key' }) },
  ],
  'a call of onFailure after the last retry': [failing('work failed', 'work failed', 'given up')],
  'a normal end of a loop that was finished at the shutdown': [endAtShutdown(4)],
  'CONNECTOR_CLOSED at a shutdown': [{ end: { atMs: 20_060, member: 'B', type: 'end missed' } }],
  'a loop that ends at its listed offset': [{ end: endReached(160, 1) }],
};

export const NARROW: Narrow = {
  'a job that omits a message that was left twice, if a commit between the two has listed it': [
    'until holds',
    [{ ...leftAgainDuringCommit(1, 380), ...jobAfterLeaving(450) }],
    [{ ...leftAgainDuringCommit(2, 380), ...jobAfterLeaving(450) }],
  ],
  'the same job if that commit has succeeded': [
    'until holds',
    [{ ...leftAgainDuringCommit(2, 380, 'COMMIT_FAILED: why'), ...jobAfterLeaving(450) }],
    [{ ...leftAgainDuringCommit(2, 380), ...jobAfterLeaving(450) }],
  ],
  'the same job if it has processed the remaining messages': [
    'until holds',
    [{ ...leftAgainDuringCommit(2, 380), ...jobAfterLeaving(448) }],
    [jobAfterLeaving(450)],
  ],
  "a job's end beside a crashed owner, if that may have lost its session at the coordinator": [
    'until holds',
    [jobBesideCrash(940, 7900), { ...COORDINATED, ...TEN_SECONDS }],
    [jobBesideCrash(940, 8000)],
  ],
  'a loop that rejects for an existing topic, if a broker serves empty metadata': [
    'until holds',
    [{ CREATED, TOPIC_MISSING }],
    [{ empty: fault(0, 500, { kind: 'empty metadata', broker: 1, keepBrokers: true, isRestarted: false }) }],
  ],
  'a loop that ends although its topic is missing, if a fault can hide that': [
    'until holds',
    [{ end: endWithoutPartitions(900, 'A') }],
    [{ CUT_OFF }],
  ],
  'messages that start at the same moment, if the loop takes batches': [
    'in order',
    [{ started: started('A', { loop: 'forEach' }), second: read(100, 'A', 1) }],
    [{ started: started('A', { loop: 'forEachBatch' }) }],
  ],
  'a retry that succeeds, if it is within the limit': ['retries are counted', [retried(2)], [retried(1)]],
  'a message of a paused topic, if its streams were removed since': [
    'pauses hold',
    [removedInPause('b')],
    [removedInPause('a')],
  ],
};
