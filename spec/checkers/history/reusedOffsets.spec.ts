/** Histories in which an offset occurs twice: in an old and a new log, or before and after a seek. */
import type { Entry } from '../../tools/schedules/check/History';
import { partitionHistories } from '../../tools/schedules/check/partitionHistories';
import type { Rule } from '../../tools/schedules/check/Violation';
import {
  assigned,
  brokenRules,
  call,
  commit,
  commitCall,
  event,
  fault,
  historyOf,
  IN_KAFKA,
  LEFT,
  leftAt,
  MIXED,
  partition,
  produced,
  read,
  rewritten,
  seek,
  silenceOf,
  started,
  type Case,
  type Lines,
} from './support';

const ofB = (entries: Entry[]): Entry[] => entries.map((one) => ({ ...one, member: 'B' }));
const readNew = (atMs: number, member: string, offset: number): Entry[] =>
  read(atMs, member, offset).map((one) => ({ ...one, value: `new${offset}` }));
const instantSeek = (atMs: number, offset: number): Entry[] =>
  seek(0, { offset }).map((one) => ({ ...one, atMs }));

/** The second message is written in the instant in which an election removes it, and A still gets it. */
const REMOVED_AT_ONCE: Lines = { ...rewritten('election', 1, 190), old: produced(190, 1) };
const IGNORED_COMMIT: Lines = {
  election: fault(190, 190, {
    kind: 'unclean election',
    topic: 'a',
    lostWrites: 1,
    refill: 1,
    isolated: null,
  }),
  call: commitCall(300, 2),
};

/** A, which has not noticed the recreation, commits its position in the old topic after B has passed it in the new one. */
const OVERTAKEN: Lines = {
  ...rewritten('recreation', 0),
  drained: [],
  assignedB: assigned(1000, 'B', 0),
  earlyCommit: [commit(150, 'A', 1, IN_KAFKA), commit(1200, 'B', 3, IN_KAFKA)],
  lastCommit: commit(2500, 'A', 2, IN_KAFKA),
  endOfA: event(2510, 'A', 'released'),
  finalCommit: commit(20_010, 'B', 4, IN_KAFKA),
};
const CHECK_TIMES_OUT: Lines = { ...OVERTAKEN, silence: fault(960, 1990, silenceOf('A', 'brokers')) };

/** A, which has not noticed its expiry, seeks back to the second message. B delivers that just after A. */
const BOTH_SEEK_BACK: Lines = {
  expiry: fault(950, 951, { kind: 'expire', member: 'A' }),
  drained: [],
  third: read(1260, 'B', 2),
  zombie: [...seek(1190, { offset: 1 }), ...read(1200, 'A', 1)],
  again: read(1250, 'B', 1),
  endOfA: event(1300, 'A', 'lost'),
};

/** A leaves its loop at the second message, and then lists that message in a commit. */
const LEFT_AND_LISTED: Lines = {
  ...LEFT,
  call: commitCall(350, 2, 'listed'),
  lastCommit: commit(351, 'A', 2),
};
const FAILED_CALL: Lines = {
  call: call(350, 355, { kind: 'commit', form: 'listed', positions: { [partition]: 2 } }, undefined, {
    error: 'COMMIT_FAILED: why',
  }),
  lastCommit: commit(351, 'A', 2, { outcome: 'refused' }),
};
/** After a truncation, A leaves its loop at the third message, fails to commit it, and gets it again. */
const LISTED_IN_NEW_LOG: Lines = {
  ...LEFT,
  ...rewritten('election', 1, 190),
  second: readNew(200, 'A', 1),
  anew: leftAt(250, 2, 300),
  cutOff: fault(340, 360, { kind: 'break', member: 'A', target: 'all', share: 1 }),
  call: call(350, 355, { kind: 'commit', form: 'listed', positions: { [partition]: 3 } }, undefined, {
    error: 'COMMIT_FAILED: why',
  }),
  refused: commit(351, 'A', 3, { outcome: 'refused' }),
  third: read(400, 'A', 2),
  lastCommit: commit(920, 'A', 3),
  assignedB: assigned(1000, 'B', 3),
};
/** B starts after that message, but seeks back to it. */
const B_SEEKS_BACK: Lines = { seekOfB: ofB(seek(1010, { offset: 1 })), again: read(1050, 'B', 1) };
const A_SEEKS: Lines = { seek: seek(180, { offset: 1 }) };
/** A gets the partition straight back, and has nothing new to commit. */
const RETURNED: Lines = {
  earlyCommit: [],
  away: [event(400, 'A', 'released'), assigned(410, 'A', 2)],
  idleCall: commitCall(500, 2, 'connector'),
};
/** A commits the second message while that is in progress. Until it is done, `connector.commitOffsets()` asks for offset 1. */
const BELOW_STORED: Lines = {
  started: started('A', {}),
  second: read(200, 'A', 1, 300),
  call: [...commitCall(210, 2, 'listed'), commit(211, 'A', 2)],
  again: read(400, 'A', 1),
};

it.each<[string, Rule, allowed: Case, nearMiss: Case]>([
  [
    'the delivery of a message that was written just before a truncation, in the same instant',
    'nothing is lost',
    [REMOVED_AT_ONCE, { kafka: '1.1' }],
    [{ ...REMOVED_AT_ONCE, old: [], late: produced(190, 1) }, { kafka: '1.1' }],
  ],
  [
    'a commit that ignores such a message',
    'commits are stored',
    [{ ...REMOVED_AT_ONCE, ...IGNORED_COMMIT }],
    [{ ...REMOVED_AT_ONCE, ...IGNORED_COMMIT, old: [] }],
  ],
  [
    'the commit of an unprocessed message in a new log, if the application has listed it',
    'only processed messages are committed',
    [LISTED_IN_NEW_LOG, IN_KAFKA],
    [{ ...LISTED_IN_NEW_LOG, call: [] }, IN_KAFKA],
  ],
  [
    "an old topic's offset that the new topic's owner has passed, if the topic check can time out",
    'no old offset is written back',
    [CHECK_TIMES_OUT, MIXED],
    [OVERTAKEN, MIXED],
  ],
  [
    'the same only if the member has not started over in the new topic',
    'offsets never go back',
    [CHECK_TIMES_OUT, MIXED],
    [
      {
        ...CHECK_TIMES_OUT,
        reset: { atMs: 2400, member: 'A', type: 'reset', partition, from: null, to: 0 },
      },
      MIXED,
    ],
  ],
  [
    'the same only if the member has not read the new topic',
    'offsets never go back',
    [CHECK_TIMES_OUT, MIXED],
    [{ ...CHECK_TIMES_OUT, own: readNew(970, 'A', 0) }, MIXED],
  ],
  [
    'the same only if the member had got that far in the old topic',
    'offsets never go back',
    [CHECK_TIMES_OUT, MIXED],
    [{ ...CHECK_TIMES_OUT, second: [] }, MIXED],
  ],
  [
    'a handover after a left and committed message, to which the next owner seeks back',
    'seeks take effect',
    [{ ...LEFT_AND_LISTED, ...A_SEEKS, ...B_SEEKS_BACK }],
    [{ ...LEFT, ...A_SEEKS, ...B_SEEKS_BACK }],
  ],
  [
    'a repeat after a seek, although a former owner has delivered the message between the two',
    'nothing is repeated',
    [{ ...BOTH_SEEK_BACK, seekOfB: ofB(seek(1150, { offset: 1 })) }],
    [{ ...BOTH_SEEK_BACK, seekOfB: ofB(seek(1150, { offset: 2 })) }],
  ],
  [
    'a commit that stores nothing after a left and committed message',
    'commits are stored',
    [{ ...LEFT_AND_LISTED, ...RETURNED, ...B_SEEKS_BACK }],
    [{ ...LEFT_AND_LISTED, ...RETURNED, ...B_SEEKS_BACK, ...FAILED_CALL }],
  ],
  [
    'a handover after a message that came again while its commit was in flight, and was left again',
    'seeks take effect',
    [{ ...LEFT_AND_LISTED, ...A_SEEKS, again: leftAt(352, 1, 360) }],
    [{ ...LEFT_AND_LISTED, ...A_SEEKS, again: leftAt(352, 1, 360), call: commitCall(350, 1, 'listed') }],
  ],
  [
    'the same only if the commit follows the seek',
    'seeks take effect',
    [{ ...LEFT_AND_LISTED, ...A_SEEKS, again: leftAt(352, 1, 360) }],
    [{ ...LEFT_AND_LISTED, seek: instantSeek(350, 1) }],
  ],
  [
    'a commit that ignores a position below the stored offset, if a seek resolves only during the call',
    'commits are stored',
    [{ ...BELOW_STORED, calls: [commitCall(250, 2, 'connector'), seek(252, { offset: 1 })].flat() }],
    [{ ...BELOW_STORED, calls: [seek(240, { offset: 1 }), commitCall(250, 1, 'connector')].flat() }],
  ],
  [
    'the same if the seek follows the call in the same instant',
    'commits are stored',
    [{ ...BELOW_STORED, calls: [commitCall(250, 2, 'connector'), instantSeek(250, 1)].flat() }],
    [{ ...BELOW_STORED, calls: [instantSeek(250, 1), commitCall(250, 1, 'connector')].flat() }],
  ],
])('accepts %s', (_, rule, allowed, nearMiss) => {
  expect(brokenRules(...allowed)).toEqual([]);
  expect(brokenRules(...nearMiss)).toContain(rule);
});

it.each([
  ['at its left message, if nobody else had it meanwhile', 'A', 1],
  ['after its left message, if another member has committed that meanwhile', 'B', 2],
])('starts a partition that returns to a member twice %s', (_, between, position) => {
  const returns = [
    [assigned(940, between, 1), event(950, between, 'released')],
    [assigned(960, 'A', 2), event(970, 'A', 'released')],
    [assigned(980, 'A', 2), event(990, 'A', 'released')],
  ].flat();
  const [history] = partitionHistories(historyOf({ ...LEFT, returns }));
  expect(history?.ownerships.find(({ fromMs }) => fromMs === 980)?.position).toBe(position);
});
