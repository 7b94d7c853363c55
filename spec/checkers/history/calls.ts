/** Histories about seeks, and calls that reject or hold up a rebalance. */
import {
  assigned,
  BROKER_RESTART,
  call,
  COMMIT,
  commit,
  CUT_OFF,
  event,
  expired,
  fault,
  IN_KAFKA,
  LATE_JOIN,
  MIGRATING,
  partition,
  produced,
  read,
  REAL,
  rejected,
  REPEATED,
  SEEK,
  seek,
  SOUGHT,
  survey,
  type Case,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

/** A's loop body makes a call during the drain, which ends only after the drain has. */
const HELD_UP: Lines = {
  second: read(200, 'A', 1, 921),
  lastCommit: [],
  again: read(1050, 'B', 1),
  drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 400 },
  call: call(
    450,
    920,
    { kind: 'seek', partition, goal: 'latest' },
    { place: 'work', partition },
    { error: 'NOT_OWNED' },
  ),
};
/** A's loop body asks for a commit after A has lost the partition. */
const CALL_AFTER_LOSS: Lines = {
  ...REPEATED,
  CUT_OFF,
  endOfA: event(930, 'A', 'lost'),
  call: call(940, 1600, { kind: 'commit', positions: {}, form: 'connector' }, { place: 'work', partition }),
};
const refusedAfterLateJoin = (atMs: number): Case => [
  { ...LATE_JOIN, call: rejected(atMs, COMMIT, 'COMMIT_FAILED').map((one) => ({ ...one, member: 'B' })) },
  { ...MIGRATING, ...IN_KAFKA },
];
/** B seeks, and its earlier commit arrives without a response after the commit of the new position. */
const UNANSWERED_COMMIT: Lines = {
  seek: call(19_000, 19_001, { kind: 'seek', partition, goal: { offset: 4 } }, undefined, {
    position: 4,
  }).map((one) => ({ ...one, member: 'B' })),
  session: { atMs: 500, member: 'B', type: 'session', id: 'one' },
  late: commit(12_000, 'B', 3, { outcome: 'unknown', arrivedMs: 20_020, atMs: 20_021 }),
};
/** A's call gives up waiting for partitions after the drain timeout and the commit timeout. */
const GAVE_UP: Lines = { call: call(950, 11_500, SEEK, undefined, { error: 'NOT_OWNED: why' }) };
const commitOfListenerAtShutdown = (atMs: number): Lines => ({
  call: rejected(atMs, COMMIT, 'COMMIT_FAILED', { place: 'listener', sinceMs: 20_020 }).map((one) => ({
    ...one,
    member: 'B',
  })),
});

export const WRONG = {
  'calls succeed': {
    'a rejected seek of an owned partition': [{ call: rejected(300, SEEK, 'NOT_OWNED') }],
    'a seek to a number that fails for a broker': [
      { call: rejected(400, SEEK, 'BROKER_UNREACHABLE'), BROKER_RESTART },
    ],
    'a commit that fails without a fault': [{ call: rejected(300, COMMIT, 'COMMIT_FAILED') }],
    'such a commit on real servers': [{ call: rejected(300, COMMIT, 'COMMIT_FAILED') }, REAL],
    'a commit that fails after the session of a late join': refusedAfterLateJoin(10_500),
    'a seek that does not wait for the next partitions': [{ call: rejected(950, SEEK, 'NOT_OWNED') }],
    'a commit that does not wait for them': [
      { call: rejected(950, { ...COMMIT, positions: {} }, 'COMMIT_FAILED') },
    ],
  },
  'seeks take effect': {
    'a seek that its owner does not follow': [{ seek: seek(160, { offset: 0 }) }],
    'a seek between the last commit and the release': [{ seek: seek(925, { offset: 1 }) }],
    'a seek of a partition that was released': [{ seek: seek(950, { offset: 1 }) }],
    'a seek to the end that stays before it': [{ produced: produced(0, 0, 1), seek: seek(160, 'latest', 1) }],
    'a seek to a time that passes a newer message': [
      { produced: produced(50, 0, 1), seek: seek(160, { agoMs: 150 }, 1) },
    ],
  },
  'no call holds up a rebalance': {
    'a seek from a loop body that outlasts the drain': [HELD_UP],
    'a commit from a loop body that outlasts the drain after a lost session': [
      { ...CALL_AFTER_LOSS, drained: { atMs: 1500, member: 'A', type: 'drained', sinceMs: 1000 } },
    ],
    'a commit from a listener that outlasts its limit': [
      {
        call: call(
          300,
          810,
          { kind: 'commit', positions: {}, form: 'connector' },
          { place: 'listener', sinceMs: 300 },
        ),
      },
    ],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a seek that has waited for the claim, and moves the next owner at once': [
    {
      ...SOUGHT,
      waited: call(990, 1000, { kind: 'seek', partition, goal: { offset: 2 } }).map((one) => ({
        ...one,
        member: 'B',
      })),
      assignedB: assigned(1000, 'B', 2),
      again: [],
    },
  ],
  'a release after a seek that a stalled owner reports when the next one has read on': [
    {
      ...SOUGHT,
      stalled: fault(925, 1500, { kind: 'stall', member: 'A' }),
      endOfA: event(1500, 'A', 'released'),
      back: [commit(1600, 'B', 3), event(1610, 'B', 'released'), assigned(1700, 'B', 3)],
    },
  ],
  'a call of a lost owner that the next rebalance does not wait for': [
    { ...CALL_AFTER_LOSS, drained: { atMs: 1000, member: 'A', type: 'drained', sinceMs: 1000 } },
  ],
  'a call of a lost owner after a drain that has ended': [CALL_AFTER_LOSS],
  'a seek that is lost with its owner': [
    { seek: seek(925, { offset: 1 }), endOfA: event(930, 'A', 'killed') },
  ],
  'a call that waits for the rebalance after the drain has stopped waiting for it': [
    { ...HELD_UP, drained: { atMs: 450, member: 'A', type: 'drained', sinceMs: 400 } },
  ],
  'a call that outlasts the drain because of a broker': [{ ...HELD_UP, BROKER_RESTART }],
  'a rejected seek of a partition that has moved': [
    { call: rejected(1500, SEEK, 'NOT_OWNED'), done: { atMs: 990, member: 'A', type: 'rebalanced' } },
  ],
  'a rejected seek from a listener, which cannot wait for partitions': [
    { call: rejected(950, SEEK, 'NOT_OWNED', { place: 'listener', sinceMs: 940 }) },
  ],
  'a commit that fails during the session of a late join': refusedAfterLateJoin(9500),
  'a commit that fails while the member is cut off': [
    { call: rejected(850, COMMIT, 'COMMIT_FAILED'), CUT_OFF },
  ],
};

export const NARROW: Narrow = {
  'a rejected commit of the listener in a shutdown, if the shutdown no longer waits for it': [
    'calls succeed',
    [commitOfListenerAtShutdown(20_030)],
    [commitOfListenerAtShutdown(20_060)],
  ],
  'a start without an offset after a seek, if the offset has expired since': [
    'seeks take effect',
    [
      {
        seek: seek(160, { offset: 1 }),
        assignedB: assigned(70_000, 'B', -1),
        third: [0, 1, 2].flatMap((offset) => read(70_100 + 2 * offset, 'B', offset)),
        healed: { atMs: 71_000, type: 'healed' },
        probe: read(73_000, 'B', 3),
        survey: survey(74_000),
        leaving: event(80_000, 'B', 'leaving'),
        finalCommit: commit(80_010, 'B', 4),
        endOfB: event(80_050, 'B', 'released'),
        left: event(80_100, 'B', 'left'),
      },
      IN_KAFKA,
    ],
    [expired(61_000, 2)],
  ],
  'a long commit from a loop body after a short drain, if its partition was already released': [
    'no call holds up a rebalance',
    [
      {
        call: call(
          925,
          1600,
          { kind: 'commit', positions: {}, form: 'connector' },
          { place: 'work', partition },
        ),
      },
    ],
    [
      {
        call: call(
          940,
          1600,
          { kind: 'commit', positions: {}, form: 'connector' },
          { place: 'work', partition },
        ),
      },
    ],
  ],
  'a start at an offset from before a seek, if a resumed process loses the partition at once': [
    'seeks take effect',
    [
      {
        ...SOUGHT,
        outdated: [assigned(850, 'C', 0), event(851, 'C', 'lost')],
        finalCommit: [],
        endOfB: event(20_050, 'B', 'killed'),
      },
    ],
    [{ stall: fault(-7000, 850, { kind: 'stall', member: 'C' }) }],
  ],
  'a call that stops waiting for partitions, if the rebalance has failed': [
    'calls succeed',
    [GAVE_UP],
    [{ failed: event(940, 'A', 'claim refused') }],
  ],
  'an unanswered commit after a seek, if its session had reconnected': [
    'seeks take effect',
    [UNANSWERED_COMMIT],
    [{ again: { atMs: 18_000, member: 'B', type: 'session', id: 'one' } }],
  ],
};
