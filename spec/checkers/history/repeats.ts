/** Histories about messages that are processed twice. */
import type { Entry } from '../../tools/schedules/check/History';
import {
  assigned,
  assignment,
  BACK_AFTER_LOSS,
  BROKER_RESTART,
  BY_HAND,
  commit,
  commitCall,
  COOPERATIVE,
  COORDINATED,
  CORRECT,
  CUT_OFF,
  EQUAL_OFFSETS,
  event,
  FAILED,
  heartbeat,
  IN_KAFKA,
  join,
  LATE_JOIN,
  LEFT_AND_REPEATED,
  MANUAL,
  MIGRATING,
  MISSED_RETURN,
  OUTDATED,
  partition,
  produced,
  read,
  REAL,
  rejected,
  REPEATED,
  rewritten,
  seek,
  SEEK,
  SOUGHT,
  stalled,
  started,
  startsOver,
  STREAM_OF_A,
  TRUNCATED,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const RETRIED_BY_NEXT_LOOP: Lines = {
  started: started('A', { loop: 'forEach', order: 'none' }),
  second: FAILED,
  rejected: { atMs: 860, member: 'A', type: 'loop rejected' },
  retry: read(870, 'A', 1),
};
const NOT_COMMITTED: Lines = { ...REPEATED, failed: event(925, 'A', 'not committed') };
const SLOW: Lines = { ...REPEATED, second: read(200, 'A', 1, 1500) };
/** An aborted loop has finished only the second message. The next loop finishes the first, and B repeats the second. */
const LEFT_AHEAD: Lines = {
  started: started('A', { loop: 'forEach', order: 'key' }),
  ending: { atMs: 300, type: 'loop ending', ...STREAM_OF_A },
  starting: { atMs: 400, type: 'loop starting', ...STREAM_OF_A },
  first: read(500, 'A', 0),
  earlyCommit: [],
  lastCommit: commit(920, 'A', 1),
  assignedB: assigned(1000, 'B', 1),
  again: read(1050, 'B', 1),
};
/** B gets the partition while A, a classic member, is still giving it up. */
const STILL_RELEASING: Lines = {
  ...COOPERATIVE,
  ...REPEATED,
  rounds: [join(800, 'A', [partition]), assignment(890, 'A', [])],
};
/** A's loop has rejected after finishing only the second message. */
const REJECTED_AHEAD: Lines = {
  ...LEFT_AHEAD,
  ending: [],
  starting: { atMs: 400, member: 'A', type: 'loop rejected' },
};
/** A gets the partition back at `position`, and reads nothing. After `between`, it gets it again and repeats a message. */
const backTwice = (position: number, ...between: Entry[]): Lines => ({
  ...BACK_AFTER_LOSS,
  seek: rejected(935, SEEK, 'NOT_OWNED'),
  idle: [assigned(955, 'A', position), event(960, 'A', 'released'), ...between],
});
/** The second message overtakes the first, which fails at these times. A stops at 900, and B repeats both. */
const overtaken = (failuresMs: number[], retries?: number): Lines => ({
  started: started('A', { loop: 'forEach', order: 'key', retries }),
  first: [
    ...read(100, 'A', 0).slice(0, 1),
    ...failuresMs.map((atMs): Entry => ({
      atMs,
      member: 'A',
      type: 'work failed',
      partition,
      offset: 0,
      deliveredMs: 100,
    })),
  ],
  earlyCommit: [],
  lastCommit: [],
  endOfA: event(3000, 'A', 'released'),
  assignedB: assigned(3100, 'B', 0),
  third: [0, 1, 2].flatMap((offset) => read(3200 + 10 * offset, 'B', offset)),
});
const LONG_DRAINS = { drainMs: 25_000 };
/** A stores 2 and seeks back. Its work on the second message outlasts the drain, and this member repeats that message. */
const resumedAfterSeek = (member: string): Lines => ({
  call: commitCall(300, 2),
  earlyCommit: commit(301, 'A', 2),
  lastCommit: [],
  finalCommit: [],
  seek: seek(350, { offset: 1 }),
  interrupted: read(360, 'A', 1, 935),
  drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 400 },
  back: [assigned(940, member, 1), ...read(950, member, 1), event(960, member, 'released')],
});
/**
 * A gets the partition back at 300, at the third message, and the log loses the second at `cutMs`. A finishes the third, while
 * the new second one outlasts the drain. B repeats both.
 */
const backBesideTruncation = (cutMs: number): Lines => ({
  ...rewritten('election', 1, cutMs),
  started: started('A', { loop: 'forEach', order: 'none' }),
  second: read(200, 'A', 1).slice(0, 1),
  back: [event(290, 'A', 'released'), assigned(300, 'A', 2)],
  work: [...read(360, 'A', 1, 1500).map((one) => ({ ...one, value: 'new1' })), ...read(370, 'A', 2)],
  drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 400 },
  lastCommit: [],
  assignedB: assigned(1000, 'B', 1),
});

export const WRONG = {
  'nothing is repeated': {
    'failed work that starts anew in the same loop': [{ ...RETRIED_BY_NEXT_LOOP, rejected: [] }],
    'finished work that comes again after a rejected loop': [
      { ...RETRIED_BY_NEXT_LOOP, second: read(200, 'A', 1) },
    ],
    'a repeat after an orderly release': [REPEATED],
    'a last shutdown without a commit': [{ finalCommit: [] }],
    'a repeat of what has survived a truncation': [{ ...TRUNCATED, again: read(1040, 'B', 0) }, IN_KAFKA],
    'a repeat of the first message of a recreated topic, with brokers that have topic ids': [
      {
        rewrite: { atMs: 50, type: 'rewritten', partition, endOffset: 0, cause: 'recreation' },
        again: read(160, 'A', 0),
      },
    ],
    'a repeat after a group was converted between two rebalances': [
      { ...STILL_RELEASING, conversion: heartbeat(700, 'B', [], 0) },
      COORDINATED,
    ],
    'a repeat after a member has joined the coordinator without a fault': [
      { ...MISSED_RETURN, stall: [] },
      { ...MIGRATING, ...IN_KAFKA },
    ],
    'a repeat after a join that is late without a fault': [
      { ...LATE_JOIN, stall: [] },
      { ...MIGRATING, ...IN_KAFKA },
    ],
    'a repeat by the same owner': [{ again: read(300, 'A', 1) }],
    'a repeat of what a lost owner had committed': [
      { CUT_OFF, again: read(1050, 'B', 1), endOfA: event(930, 'A', 'lost') },
    ],
    'a repeat of what an aborted loop has finished in order': [{ ...LEFT_AHEAD, first: read(100, 'A', 0) }],
    'a repeat of what an aborted loop has finished, although the next loop has passed it': [
      { ...LEFT_AHEAD, passed: read(600, 'A', 2) },
    ],
    'a repeat of work that got less than the drain timeout': [SLOW],
    'a repeat of finished work before the slow one': [
      {
        ...SLOW,
        drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 400 },
        more: read(1040, 'B', 0),
      },
    ],
    'a repeat after a commit that failed without a fault': [NOT_COMMITTED],
    'a repeat after such a commit on real servers': [NOT_COMMITTED, REAL],
    'a repeat after a fault that the member did not report': [{ ...REPEATED, CUT_OFF }],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a repeat of work whose retry a release has cancelled': [{ ...REPEATED, second: FAILED }],
  'a repeat of work whose retry a rejected loop has cancelled': [RETRIED_BY_NEXT_LOOP],
  'a repeat after a seek, by the next owner': [SOUGHT],
  'a repeat of what the application has not committed': [BY_HAND, MANUAL],
  'a repeat of what a lost owner had not committed': [
    { ...REPEATED, CUT_OFF, endOfA: event(930, 'A', 'lost') },
  ],
  'a repeat of what a killed owner had not committed': [{ ...REPEATED, endOfA: event(930, 'A', 'killed') }],
  'a repeat after a fault has prevented the last commit': [
    { ...REPEATED, CUT_OFF, failed: event(925, 'A', 'not committed') },
  ],
  'a repeat of what an aborted loop has finished out of order': [LEFT_AHEAD],
  'a repeat of work that outlasted the drain timeout': [
    { ...SLOW, drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 400 } },
  ],
  'a repeat after a fault of a broker has prevented the last commit to Kafka': [
    { ...REPEATED, BROKER_RESTART, failed: event(925, 'A', 'not committed') },
    IN_KAFKA,
  ],
  'a repeat after a stall of Kafka has prevented the last commit': [
    { ...NOT_COMMITTED, ...stalled('kafka') },
    { ...REAL, ...IN_KAFKA },
  ],
  'a repeat after such a fetch at position 0': [
    {
      rewrite: { atMs: 50, type: 'rewritten', partition, endOffset: 0, cause: 'recreation' },
      again: read(300, 'A', 0),
    },
    { kafka: '1.1' },
  ],
  'a repeat after a group was converted before a cooperative member had released': [
    { ...STILL_RELEASING, conversion: heartbeat(900, 'B', [], 0) },
    COORDINATED,
  ],
  'a repeat after an offset of a recreated topic that equals an old one': [EQUAL_OFFSETS],
  'a repeat after an equal offset of a recreated topic that the next owner has given phase metadata': [
    {
      ...EQUAL_OFFSETS,
      phaseCommit: [assignment(3180, 'A', [partition]), commit(3190, 'A', 2, { hasPhase: true })],
    },
  ],
  'a repeat after a refused generation in a group that was converted back': [
    OUTDATED,
    { ...COORDINATED, hasConsumerProtocol: true },
  ],
  'a repeat after a join that the network has held up until after the way back': [
    LATE_JOIN,
    { ...MIGRATING, ...IN_KAFKA },
  ],
};

export const NARROW: Narrow = {
  'a message that comes again although it was listed in a commit, if that had not resolved': [
    'nothing is repeated',
    [{ ...LEFT_AND_REPEATED, call: commitCall(210, 2, 'listed'), early: commit(211, 'A', 2) }],
    [{ call: commitCall(298, 2, 'listed'), early: commit(299, 'A', 2) }],
  ],
  'a repeat of an overtaken message, if it has used up its retries in the drain': [
    'nothing is repeated',
    [overtaken([850, 950], 2), LONG_DRAINS],
    [overtaken([850, 950], 1)],
  ],
  'a repeat of an overtaken message, if it still fails after 2 s of the drain': [
    'nothing is repeated',
    [overtaken([850, 2500]), LONG_DRAINS],
    [overtaken([850, 2800])],
  ],
  'a repeat of work that ends during a release, if it has overtaken a partly marked batch': [
    'nothing is repeated',
    [
      {
        ...REPEATED,
        started: started('A', { loop: 'forEachBatch', order: 'none', marks: true }),
        second: read(200, 'A', 1, 905),
      },
    ],
    [{ first: read(1040, 'B', 0), earlyCommit: [], assignedB: assigned(1000, 'B', 0) }],
  ],
  'a release without a commit, if the last stored offset is its position': [
    'nothing is repeated',
    [
      {
        ...SOUGHT,
        newer: commit(300, 'A', 2),
        third: [],
        probe: [],
        survey: [],
        healed: [],
        finalCommit: [],
      },
    ],
    [{ ...CORRECT, ...SOUGHT }],
  ],
  'a second start in a recreated topic, if the member had subscribed to the old one': [
    'nothing is repeated',
    [{ ...startsOver(-1), started: started('A', { topics: ['b'] }) }],
    [startsOver(-1)],
  ],
  'a repeat of work that had overtaken, if the loop has rejected': [
    'nothing is repeated',
    [{ ...REJECTED_AHEAD, starting: [] }],
    [REJECTED_AHEAD],
  ],
  'a start below the commit through a lost session, if a seek was refused': [
    'nothing is repeated',
    [BACK_AFTER_LOSS],
    [{ seek: rejected(935, { kind: 'seek', partition, goal: { offset: 1 } }, 'NOT_OWNED') }],
  ],
  'the same after a further rebalance, if the member had gone back by then': [
    'nothing is repeated',
    [backTwice(2)],
    [backTwice(1)],
  ],
  'the same after a further rebalance, if a seek was refused': [
    'nothing is repeated',
    [{ ...backTwice(1), seek: [] }],
    [backTwice(1)],
  ],
  'the same after a further rebalance, if no other member had the partition': [
    'nothing is repeated',
    [backTwice(1, assigned(962, 'B'), event(965, 'B', 'released'))],
    [backTwice(1)],
  ],
  'a second start in a recreated topic, if the member knew the old one': [
    'nothing is repeated',
    [startsOver(3000)],
    [startsOver(-1)],
  ],
  'a repeat of interrupted work before the last manual commit, if the member that has sought gets the partition back':
    ['nothing is repeated', [resumedAfterSeek('C'), MANUAL], [resumedAfterSeek('A')]],
  "a repeat from before an owner's start, if the log was truncated there after that start": [
    'nothing is repeated',
    [backBesideTruncation(299), IN_KAFKA],
    [backBesideTruncation(301)],
  ],
  'a second message at an offset, if a truncation has removed the first': [
    'nothing is repeated',
    [{ ...rewritten('election', 2), old: produced(0, 0, 1), anew: read(1050, 'B', 1) }, IN_KAFKA],
    [{ ...TRUNCATED, old: produced(0, 0, 1) }],
  ],
};
