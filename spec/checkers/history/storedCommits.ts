/** Histories about what a call of `commitOffsets` must store, at once or in a late commit. */
import {
  assigned,
  attempt,
  BACK_AFTER_LOSS,
  BY_HAND,
  call,
  COMMIT,
  commit,
  commitCall,
  COORDINATED,
  CUT_OFF,
  event,
  fault,
  join,
  LEFT,
  leftAt,
  LOST,
  MANUAL,
  WITH_PHASE,
  MIGRATING,
  MIXED,
  partition,
  read,
  REAL,
  rejected,
  REPEATED,
  SEEK,
  seek,
  SOUGHT,
  started,
  SWITCHED,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

/** A stores 1 and then 2, as its application asks. */
const TWO_BY_HAND: Lines = { call: [...commitCall(149, 1), ...commitCall(919, 2)], finalCommit: [] };
/** A calls `connector.commitOffsets()` while it works on the second message, and makes no other commit. */
const WITHOUT_LATE_COMMIT: Lines = {
  ...REPEATED,
  started: started('A', {}),
  second: read(200, 'A', 1, 300),
  call: commitCall(250, 2, 'connector'),
  earlyCommit: commit(251, 'A', 1),
  assignedB: assigned(1000, 'B', 1),
  finalCommit: [],
};
const LATE_COMMIT: Lines = {
  ...WITHOUT_LATE_COMMIT,
  late: commit(301, 'A', 2),
  assignedB: assigned(1000, 'B'),
  again: [],
};
/** A's late commit is due from 300 to 2300. The coordinator refuses A's generation, and A loses the partition at `lostMs`. */
const outdatedBeforeLateCommit = (lostMs: number): Lines => ({
  ...WITHOUT_LATE_COMMIT,
  refused: [join(-5, 'A', []), { atMs: lostMs - 5, member: 'A', type: 'outdated' }],
  drained: [],
  endOfA: event(lostMs, 'A', 'lost'),
  assignedB: assigned(3000, 'B', 1),
  again: read(3050, 'B', 1),
  third: read(3100, 'B', 2),
});
/** A goes back to the first message, and calls `connector.commitOffsets()` from 175 to 180, which sends no request. */
const commitDuringReplay = (doneMs: number): Lines => ({
  started: started('A', {}),
  seek: seek(160, { offset: 0 }),
  again: read(170, 'A', 0, doneMs),
  call: commitCall(175, 1, 'connector'),
});
/** A goes back to the first message, leaves its loop there, and makes a call at 300 that sends no request. */
const LEFT_DURING_REPLAY: Lines = {
  ...BY_HAND,
  started: started('A', {}),
  seek: seek(160, { offset: 0 }),
  second: leftAt(170, 0, 180),
  idleCall: commitCall(300, 1, 'connector'),
  assignedB: assigned(1000, 'B', 1),
};
const BACK_AT_STORED_OFFSET: Lines = { away: [event(200, 'A', 'released'), assigned(250, 'A', 1)] };
/** Only the automatic commit at the release stores the second message. */
const SLOW_LATE_COMMIT: Lines = {
  ...LATE_COMMIT,
  late: [],
  lastCommit: commit(2820, 'A', 2),
  drained: [],
  endOfA: event(2930, 'A', 'released'),
  assignedB: assigned(3000, 'B'),
  third: read(3100, 'B', 2),
  finalCommit: commit(20_010, 'B', 4),
};
const FROM_THE_START: Lines = { assignedB: assigned(1000, 'B', 0), anew: read(1040, 'B', 0) };

export const WRONG = {
  'commits are stored': {
    'a commit of the connector that does not store what is processed': [
      { ...LATE_COMMIT, earlyCommit: [] },
      MANUAL,
    ],
    'a late commit after a seek': [{ ...LATE_COMMIT, seek: seek(270, { offset: 2 }) }, MANUAL],
    'a late commit that no call has asked for': [
      { ...LATE_COMMIT, call: commitCall(150, 1, 'connector'), earlyCommit: commit(151, 'A', 1) },
      MANUAL,
    ],
    'a commit that resolves without a write': [{ call: commitCall(300, 2) }],
    'a commit that resolves before its write, on real servers': [
      { call: commitCall(300, 2), sent: commit(310, 'A', 2) },
      REAL,
    ],
    'a commit that resolves after a refusal': [
      { call: commitCall(300, 2), sent: commit(301, 'A', 2, { outcome: 'refused' }) },
    ],
    'an earlier position that is ignored without a warning': [{ call: commitCall(600, 0, 'listed') }],
    'a commit that nobody has asked for': [{ ...BY_HAND, call: [] }, MANUAL],
  },
  'late commits follow': {
    'a message that was in progress during a commit, and is never committed': [WITHOUT_LATE_COMMIT, MANUAL],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  "a commit of a stored offset after a migration's backup of an older one": [
    {
      ...SWITCHED,
      newer: commit(4000, 'B', 3, WITH_PHASE),
      refresh: commit(5000, 'B', 2),
      call: commitCall(6000, 3).map((one) => ({ ...one, member: 'B' })),
    },
    MIGRATING,
  ],
  'a late commit': [LATE_COMMIT, MANUAL],
  'a late commit for a call that was recorded just before the delivery': [
    {
      ...LATE_COMMIT,
      first: [...read(100, 'A', 0), ...commitCall(200, 2, 'connector')],
      call: [],
      earlyCommit: commit(201, 'A', 1),
    },
    MANUAL,
  ],
  'no late commit after a seek': [{ ...WITHOUT_LATE_COMMIT, seek: seek(270, { offset: 1 }) }, MANUAL],
  'no late commit if the loop is left': [{ ...WITHOUT_LATE_COMMIT, ...LEFT }, MANUAL],
  'a commit of the position that is stored already': [{ call: commitCall(160, 1) }],
  'such a commit just before that of a seek, on real servers': [
    { ...SOUGHT, newer: commit(300, 'A', 2), call: commitCall(700, 2, 'listed') },
    REAL,
  ],
  'a commit that a late commit of the stored offset has joined, just before the next one, on real servers': [
    { ...commitDuringReplay(179), newer: commit(300, 'A', 2, { atMs: 600 }) },
    REAL,
  ],
  'an earlier position that is ignored with a warning': [
    {
      call: commitCall(600, 0, 'listed'),
      warning: { atMs: 601, member: 'A', type: 'commit ignored', partition },
    },
  ],
  'a commit that a position from after a seek has replaced': [
    { ...SOUGHT, call: call(790, 925, { ...COMMIT, positions: { [partition]: 2 } }) },
  ],
};

export const NARROW: Narrow = {
  'a commit that leaves the stored offset above a left message, if the seek back was in an earlier ownership':
    ['commits are stored', [LEFT_DURING_REPLAY, MANUAL], [BACK_AT_STORED_OFFSET]],
  'a commit that sends nothing, if a late commit of the stored offset has joined it before its end': [
    'commits are stored',
    [commitDuringReplay(181)],
    [commitDuringReplay(179)],
  ],
  'the same if that late commit has exactly the stored offset': [
    'commits are stored',
    [
      {
        ...commitDuringReplay(179),
        second: read(120, 'A', 1),
        earlyCommit: commit(150, 'A', 2),
        later: read(200, 'A', 1),
      },
    ],
    [{ second: [], earlyCommit: commit(150, 'A', 1) }],
  ],
  'a late commit that is retried after the commit timeout, if it has waited behind a call': [
    'commits are stored',
    [
      {
        ...LATE_COMMIT,
        late: [301, 10_500].map((sentMs) => commit(sentMs, 'A', 2, { outcome: 'refused' })),
        lastCommit: [],
        drained: [],
        endOfA: event(11_000, 'A', 'released'),
        assignedB: assigned(11_100, 'B', 1),
        third: [...read(11_200, 'B', 1), ...read(11_300, 'B', 2)],
      },
      MANUAL,
    ],
    [{ slowCall: call(260, 600, COMMIT) }],
  ],
  'a delayed late commit, if an earlier commit is being retried': [
    'late commits follow',
    [SLOW_LATE_COMMIT],
    [{ retries: [302, 600, 900].map((sentMs) => commit(sentMs, 'A', 1, { outcome: 'refused' })) }],
  ],
  'a missing late commit, if its message has outlasted the drain timeout': [
    'late commits follow',
    [{ ...WITHOUT_LATE_COMMIT, second: read(200, 'A', 1, 920) }, MANUAL],
    [{ drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 410 } }],
  ],
  'a missing late commit, if its message has outlasted the drain timeout of a shutdown': [
    'late commits follow',
    [
      {
        ...WITHOUT_LATE_COMMIT,
        second: read(200, 'A', 1, 920),
        drained: [],
        leavingA: event(500, 'A', 'leaving'),
        leftA: event(940, 'A', 'left'),
      },
      MANUAL,
    ],
    [{ leavingA: event(410, 'A', 'leaving') }],
  ],
  'a missing late commit, if a fault can make requests fail': [
    'late commits follow',
    [WITHOUT_LATE_COMMIT, MANUAL],
    [{ CUT_OFF }],
  ],
  'a missing late commit, if a conversion to the classic protocol has cost the partition in its time': [
    'late commits follow',
    [outdatedBeforeLateCommit(2310), { ...MIXED, ...MANUAL }],
    [outdatedBeforeLateCommit(2290)],
  ],
  'the same if the coordinator has refused the generation': [
    'late commits follow',
    [
      { ...outdatedBeforeLateCommit(315), refused: join(-5, 'A', []) },
      { ...MIXED, ...MANUAL },
    ],
    [outdatedBeforeLateCommit(315)],
  ],
  "the same if the group has had members with Kafka 4's protocol": [
    'late commits follow',
    [outdatedBeforeLateCommit(315), { ...COORDINATED, ...MANUAL }],
    [{}, MIXED],
  ],
  'the same if the member has lost the partition, and not released it': [
    'late commits follow',
    [
      {
        ...outdatedBeforeLateCommit(920),
        failed: event(925, 'A', 'not committed'),
        endOfA: event(930, 'A', 'released'),
      },
      { ...MIXED, ...MANUAL },
    ],
    [LOST],
  ],
  'a missing late commit, if the position of a later seek is committed instead': [
    'late commits follow',
    [WITHOUT_LATE_COMMIT, MANUAL],
    [{ later: [...seek(301, { offset: 0 }), ...commitCall(303, 0), commit(304, 'A', 0)], ...FROM_THE_START }],
  ],
  'a refresh, if its offset was not refused': [
    'commits are stored',
    [
      {
        ...BY_HAND,
        refused: [
          ...rejected(300, { ...COMMIT, positions: { [partition]: 2 } }, 'COMMIT_FAILED'),
          commit(300, 'A', 2, { outcome: 'refused' }),
        ],
        CUT_OFF: fault(250, 350, { kind: 'stall', member: 'A' }),
        refresh: commit(500, 'A', 2),
      },
      MANUAL,
    ],
    [{ refresh: commit(500, 'A', 1) }],
  ],
  'a refresh, if its offset was not replaced': [
    'commits are stored',
    [{ ...TWO_BY_HAND, attempt: attempt(990, 'B'), refresh: commit(1200, 'B', 1) }, MANUAL],
    [{ refresh: commit(1200, 'B', 2) }],
  ],
  'a commit that stores nothing, if an earlier call with a higher offset was still running': [
    'commits are stored',
    [
      {
        higher: call(299, 320, { kind: 'commit', positions: { [partition]: 2 }, form: 'connector' }),
        stored: commit(300, 'A', 2),
        lower: commitCall(321, 1, 'listed'),
      },
    ],
    [{ lower: commitCall(310, 1, 'listed') }],
  ],
  'a commit that is ignored after a refused seek, if it lists no offsets': [
    'commits are stored',
    [
      {
        ...BACK_AFTER_LOSS,
        seek: rejected(935, SEEK, 'NOT_OWNED'),
        earlyCommit: [],
        call: commitCall(971, 1, 'listed'),
      },
    ],
    [{ call: commitCall(971, 1) }],
  ],
};
