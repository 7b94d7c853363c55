/** Histories of scenes, each with the rules that it breaks. */
import { History, type Fact, type Rules } from '../../tools/schedules/check/History';
import type { Rule } from '../../tools/schedules/check/Violation';
import { DEFAULT_GROUP } from '../../tools/schedules/plan/Schedule';

const partition = 'x/0';
const RULES: Rules = { ...DEFAULT_GROUP, reset: 'largest', kafka: '4', slackMs: 0 };

export type Step = Fact | Fact[];

const CREATED: Fact = { type: 'creating', partitions: [partition] };
const write = (...offsets: number[]): Fact[] =>
  offsets.map((offset) => ({ type: 'produced', partition, offset, value: `v${offset}` }));
const claim = (member: string, position: number): Fact[] => [
  { member, type: 'assigned', partitions: [{ partition, position, thread: '0' }], side: 'zookeeper' },
  { member, type: 'reading', topic: 'x' },
];
const reset = (member: string, to: number): Fact => ({ member, type: 'reset', partition, from: null, to });
const deliver = (member: string, offset: number, value = `v${offset}`): Fact => ({
  member,
  type: 'delivered',
  partition,
  offset,
  key: '',
  value,
});
const finish = (member: string, offset: number): Fact => ({
  member,
  type: 'processed',
  partition,
  offset,
  deliveredMs: Infinity,
});
export const read = (member: string, offset: number): Fact[] => [
  deliver(member, offset),
  finish(member, offset),
];
const commit = (member: string, offset: number): Fact => ({
  member,
  type: 'commit',
  store: 'kafka',
  partition,
  offset,
  sentMs: 0,
  arrivedMs: 0,
  isAbandoned: false,
  outcome: 'stored',
});
const leave = (member: string): Fact[] => [
  { member, type: 'released', partitions: [partition] },
  { member, type: 'left' },
];
const elsewhere = (offset: number): Fact => ({ type: 'committed elsewhere', partition, offset });

/** A starts after two old messages, and reads a third. */
const BEGIN: Step[] = [
  CREATED,
  write(0, 1),
  claim('A', -1),
  reset('A', 2),
  write(2),
  read('A', 2),
  commit('A', 3),
];
const STOPPED: Step[] = [...BEGIN, leave('A'), write(3, 4)];
const DELETED: Step[] = [...STOPPED, { type: 'offset deleted', partition }, claim('B', -1)];
export const SET: Step[] = [...STOPPED, { type: 'offset set', partition, offset: 1 }, claim('B', 1)];
const PASSED: Step[] = [...STOPPED, { type: 'messages deleted', partition, offset: 4 }, claim('B', 3)];
const LOST: Fact = { member: 'A', type: 'lost', partitions: [partition] };
const RETURNED: Step[] = [...BEGIN, { type: 'topic deleted' }, CREATED, write(0, 1, 2, 3)];
const REPLACED: Step[] = [
  ...BEGIN,
  { type: 'cluster replaced' },
  LOST,
  CREATED,
  write(0, 1, 2, 3, 4),
  claim('A', -1),
];
const WORKING: Step[] = [...BEGIN, write(3), deliver('A', 3)];
const FAILED: Step[] = [
  ...WORKING,
  write(4),
  { member: 'A', type: 'failed for good', partition, offset: 3, deliveredMs: Infinity },
];
const CRASHED: Step[] = [...BEGIN, { member: 'A', type: 'killed' }, write(3)];
const END: Fact = {
  member: 'B',
  type: 'end reached',
  scope: { thread: '0', topic: 'x' },
  sinceMs: 0,
  limits: [],
};
const DELAYED: Step[] = [
  ...BEGIN,
  { member: 'A', type: 'delayed', partition: 'x/1', offset: 0, untilMs: 60_000 },
];

/** The facts follow each other by a millisecond. */
export function historyOf(steps: readonly Step[]): History {
  const facts: Fact[] = [{ type: 'scene', rules: RULES }, ...steps.flat()];
  const entries = facts.map((fact, atMs) => ({
    ...fact,
    atMs,
    ...(fact.type === 'commit' && { sentMs: atMs }),
  }));
  return new History(entries, RULES);
}

export const CASES: Record<string, [Step[], ...Rule[]]> = {
  'a restart at the stored offset': [[...STOPPED, claim('B', 3), read('B', 3)]],
  'a restart at the end': [[...STOPPED, claim('B', -1), reset('B', 5)], 'nothing is skipped'],
  'a restart before the stored offset': [[...STOPPED, claim('B', 2), read('B', 2)], 'nothing is repeated'],
  'a start at the end after offsets were deleted': [[...DELETED, reset('B', 5)]],
  'a replay after offsets were deleted': [[...DELETED, reset('B', 0)], 'nothing is replayed'],
  'a start at the offset that an operator has set': [[...SET, read('B', 1)]],
  'a start at the offset from before that': [[...SET, read('B', 3)], 'nothing is skipped'],
  'a start at the end after retention': [[...PASSED, reset('B', 5)], 'nothing is skipped'],
  'a start at the oldest message after retention': [[...PASSED, reset('B', 4)]],
  'a topic that returns and is read from its start': [[...RETURNED, reset('A', 0), read('A', 0)]],
  'a topic that returns and is read at the old offset': [[...RETURNED, read('A', 3)], 'nothing is skipped'],
  'a start at the end in a new cluster': [[...REPLACED, reset('A', 5)]],
  'the old position in a new cluster': [[...REPLACED, read('A', 3)], 'nothing is replayed'],
  'a repeat of an uncommitted message after a lost session': [
    [...BEGIN, write(3), read('A', 3), LOST, claim('A', 3), read('A', 3)],
  ],
  'a repeat of an uncommitted message after an orderly release': [
    [...BEGIN, write(3), read('A', 3), leave('A'), claim('B', 3), read('B', 3)],
    'nothing is repeated',
  ],
  'a repeat of a committed message after a lost session': [
    [...BEGIN, LOST, claim('A', 2), read('A', 2)],
    'nothing is repeated',
  ],
  'an aborted message': [[...BEGIN, write(3), deliver('A', 3, 'aborted')], 'nothing is lost'],
  'a refresh after the work': [[...WORKING, finish('A', 3), elsewhere(4), commit('A', 4)]],
  'a refresh during the work': [
    [...WORKING, commit('A', 3), finish('A', 3), elsewhere(4)],
    'refreshes wait for work',
  ],
  'a refresh that undoes a commit': [
    [...WORKING, finish('A', 3), elsewhere(4), commit('A', 3)],
    'refreshes wait for work',
  ],
  'a message that comes again after it has failed for good': [[...FAILED, read('A', 3), read('A', 4)]],
  'one that does not': [[...FAILED, read('A', 4)], 'nothing is skipped'],
  'a partition that goes on beside a delayed one': [[...DELAYED, write(3), read('A', 3)]],
  'a partition that stops beside a delayed one': [[...DELAYED, write(3)], 'delays spare the neighbours'],
  'a job that reads what a crashed member has left': [[...CRASHED, claim('B', 3), read('B', 3), END]],
  'a job that ends before it has taken over': [[...CRASHED, END], 'until holds'],
  'a start after a message that was written after the claim': [
    [...DELETED, write(5), reset('B', 6)],
    'nothing is skipped',
  ],
  'a scene that was given up': [[...BEGIN, { type: 'stuck', goal: 'the group has caught up' }], 'settles'],
};
