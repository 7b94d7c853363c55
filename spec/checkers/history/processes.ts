/** Histories about crashes, shutdowns, listeners and what a process leaves behind. */
import type { Entry } from '../../tools/schedules/check/History';
import type { MemberPlan } from '../../tools/schedules/plan/Schedule';
import { scheduleOf } from '../../tools/schedules/plan/scheduleOf';
import {
  assigned,
  BROKER_RESTART,
  COOPERATIVE,
  COORDINATED,
  event,
  fault,
  join,
  partition,
  started,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const streams = (atMs: number, member: string, type: 'removing' | 'streams ending' | 'removed'): Entry => ({
  atMs,
  member,
  type,
  topic: 'a',
});
const REMOVED: Lines = {
  removing: streams(890, 'A', 'removing'),
  ending: streams(940, 'A', 'streams ending'),
  removed: streams(941, 'A', 'removed'),
};
/** C restarts with the instance id of another member, and is fenced before its first assignment. */
const FENCED: Lines = {
  restart: fault(100, 101, {
    kind: 'join',
    member: 'C',
    replaces: 'D',
    plan: scheduleOf(1, 'embedded').members[0] as MemberPlan,
  }),
  join: join(200, 'C', []),
  fenced: { atMs: 1000, member: 'C', type: 'fenced' },
};
const LISTENING: Lines = { started: ['A', 'B'].map((member) => started(member, { hasListener: true })) };
const releasing = (atMs: number, member: string): Entry => ({
  atMs,
  member,
  type: 'releasing',
  partitions: [partition],
});
const LISTENERS_CALLED: Lines = { ...LISTENING, ofA: releasing(925, 'A'), ofB: releasing(20_020, 'B') };
/** C claims the partition between A and B, and shuts down at once. */
const briefOwner = (hasFinishedRebalance: boolean): Lines => ({
  ofC: [
    started('C', { hasListener: true }),
    assigned(940, 'C'),
    ...(hasFinishedRebalance ? [{ atMs: 945, member: 'C', type: 'rebalanced' } as const] : []),
    ...(['leaving', 'released', 'left'] as const).map((type, n) => event(950 + n, 'C', type)),
  ],
});

export const WRONG = {
  'the event loop turns': {
    'a process that spins': [{ spin: { atMs: 5, member: 'A', type: 'spin', stack: 'at loop' } }],
  },
  'removed streams end': {
    'a loop that ends before the last commit': [{ ...REMOVED, ending: streams(915, 'A', 'streams ending') }],
    'a delivery after the first loop has ended': [
      { ...REMOVED, ending: streams(190, 'A', 'streams ending') },
    ],
    'a loop that never ends': [{ ...REMOVED, removed: [] }],
  },
  'the listener is called': {
    'a rebalance that does not call it': [{ ...LISTENERS_CALLED, ofA: [] }],
    'a shutdown that does not call it': [{ ...LISTENERS_CALLED, ofB: [] }],
    'a call after the release': [{ ...LISTENERS_CALLED, ofB: releasing(20_060, 'B') }],
  },
  'look-ups are shared': {
    'a second look-up of a name': [
      {
        lookUp: {
          atMs: 5,
          member: 'A',
          type: 'look-up',
          host: 'a.test',
          delayMs: 1,
          fails: false,
          overlaps: true,
        },
      },
    ],
  },
  'no crash': {
    'an unhandled rejection': [{ crash: { atMs: 5, member: 'A', type: 'crash', text: 'Error' } }],
  },
  'shutdown in time': {
    'a slow shutdown': [{ left: event(39_000, 'B', 'left') }],
    'the same with a listener': [{ ...LISTENERS_CALLED, left: event(39_100, 'B', 'left') }],
    'a shutdown that never ends': [{ left: [] }],
  },
  'nothing is left': {
    'an open socket': [{ socket: { atMs: 20_200, member: 'B', type: 'leftover', what: 'a socket' } }],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a listener that a rebalance and a shutdown call': [LISTENERS_CALLED],
  'a shutdown that takes another drain timeout for its listener': [
    { ...LISTENERS_CALLED, left: event(39_000, 'B', 'left') },
  ],
  'streams that end after their commit': [{ ...COOPERATIVE, ...REMOVED }, COORDINATED],
};

export const NARROW: Narrow = {
  'a release without a call of the listener, if the partition was never started': [
    'the listener is called',
    [{ ...LISTENERS_CALLED, ...briefOwner(true) }],
    [briefOwner(false)],
  ],
  'a fenced member, if the coordinator may have moved': [
    'no crash',
    [FENCED, COORDINATED],
    [{ BROKER_RESTART }],
  ],
};
