/** Histories about where a partition starts, and offsets that expire. */
import type { MigrationPhase } from '../../../lib';
import type { Action } from '../../tools/schedules/plan/Schedule';
import {
  assigned,
  attempt,
  BY_HAND,
  commit,
  COORDINATED,
  CREATED,
  event,
  expired,
  fault,
  IN_KAFKA,
  MANUAL,
  MIGRATING,
  partition,
  phase,
  produced,
  read,
  rewritten,
  silenceOf,
  started,
  TEN_SECONDS,
  TRUNCATED,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

/** A finds no offset, and starts after the first message. */
const RESET: Lines = {
  produced: produced(-100, 0),
  assignedA: assigned(0, 'A', -1),
  first: { atMs: 10, member: 'A', type: 'reset', partition, from: null, to: 1 },
};
const startWhileDeleted = (isolated: number | null): Lines => ({
  produced: produced(0, 0, 1, 2),
  deletion: fault(980, 1020, { kind: 'recreate topic', topic: 'a', refill: 0, isolated, isAtOnce: false }),
  attempt: attempt(990, 'B'),
  third: { atMs: 1010, member: 'B', type: 'reset', partition, from: null, to: 3 },
});
const LARGEST = { reset: 'largest' } as const;
const ADDED: Lines = { ...RESET, creating: CREATED };
const WITH_OFFSETS: Lines = {
  ...ADDED,
  other: [
    { ...assigned(-500, 'C'), partitions: [{ partition: 'a/1', position: 0, thread: 'C-0' }] },
    commit(-400, 'C', 0, { partition: 'a/1' }),
  ],
};
/** B gets no message for a long time, and has not committed its last ones. */
const QUIET: Lines = {
  ...BY_HAND,
  ...expired(61_000, 1),
  leaving: event(70_000, 'B', 'leaving'),
  endOfB: event(70_050, 'B', 'released'),
  left: event(70_100, 'B', 'left'),
};
/** A finds no offset, and starts at a message that is older than the group. */
const REPLAYED: Lines = {
  ...RESET,
  started: started('A', {}),
  first: [{ atMs: 10, member: 'A', type: 'reset', partition, from: null, to: 0 }, ...read(100, 'A', 0)],
};
/** B finds no offset after a truncation, and starts here. */
const resetAfterTruncation = (to: number): Lines => ({
  ...TRUNCATED,
  started: started('A', {}),
  attempt: attempt(990, 'B'),
  reset: { atMs: 1010, member: 'B', type: 'reset', partition, from: 2, to },
});
/** Only C reads the topic when the partition is added. C has this fault from `fromMs` on, and then shuts down. */
const besideUnawareMember = (fromMs: number, action: Action): Lines => ({
  ...ADDED,
  ofC: [
    { atMs: -9000, member: 'C', type: 'reading', topic: 'a' },
    ...fault(fromMs, 1500, action),
    event(1500, 'C', 'leaving'),
    event(1510, 'C', 'left'),
  ],
});
const STALL_OF_C: Action = { kind: 'stall', member: 'C' };
/** C has had this fault for 8 s, while the group was in this phase of a migration. */
const unawareIn = (name: MigrationPhase, action: Action): Lines => ({
  ...besideUnawareMember(-8000, action),
  phaseOfC: phase(-8500, name, ['C']),
});
/** `addMessageStreams` resolves at 2 ms. A starts after the first message, which is written at this time. */
const addedTopic = (writtenMs: number): Lines => ({
  ...RESET,
  produced: produced(writtenMs, 0),
  reading: { atMs: 2, member: 'A', type: 'reading', topic: 'a', isAdded: true },
});
/** A has read the old topic. This member gets the partition after the recreation, and starts at the third message. */
const skipAfterRecreation = (member: string): Lines => ({
  ...rewritten('recreation', 0),
  anew: [
    assigned(960, member, -1),
    { atMs: 970, member, type: 'reset', partition, from: null, to: 2 },
    commit(980, member, 2),
    event(990, member, 'released'),
  ],
});

export const WRONG = {
  'nothing is replayed': {
    'a start at the first message of an old partition': [REPLAYED, LARGEST],
    'the same in a topic with offsets, if the node of the partition shows its age': [
      { ...WITH_OFFSETS, ...REPLAYED, creating: [] },
      LARGEST,
    ],
  },
  'offsets last': {
    'an expiry in spite of commits': [expired(19_000), IN_KAFKA],
    'an expiry soon after the release': [expired(30_000), IN_KAFKA],
    'a refresh that waits for a transaction for more than 15 minutes': [
      { ...QUIET, ...expired(1_000_000, 1), leaving: [], endOfB: [], left: [] },
      { ...IN_KAFKA, ...MANUAL, kafka: '1.1' },
    ],
    'a manual commit that nobody refreshes': [QUIET, { ...IN_KAFKA, ...MANUAL }],
  },
  'nothing is skipped': {
    'a start at the end with `smallest`': [RESET],
    'a start at the end of a deleted topic that no broker serves': [startWhileDeleted(null), LARGEST],
    'a start after a message that is new enough': [RESET, { reset: 'by_duration' }],
    'a start at the end of a partition that was added while the group ran': [
      { ...ADDED, reading: { atMs: -300, member: 'B', type: 'reading', topic: 'a' } },
      LARGEST,
    ],
    'the same for a topic with stored offsets': [WITH_OFFSETS, LARGEST],
    'the same on KRaft brokers': [WITH_OFFSETS, { ...LARGEST, kafka: '4' }],
    'a start at the end although an offset is stored': [
      {
        produced: produced(0, 0, 1, 2),
        attempt: attempt(990, 'B'),
        third: { atMs: 1010, member: 'B', type: 'reset', partition, from: null, to: 3 },
      },
      LARGEST,
    ],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a start after a message from before addMessageStreams resolved': [addedTopic(0), LARGEST],
  'an expiry long after the release': [expired(81_000), IN_KAFKA],
  'an expiry in the store that the group does not use': [expired(19_000)],
  'an expiry while a transaction may be open': [QUIET, { ...IN_KAFKA, ...MANUAL, kafka: '1.1' }],
  'a new group that starts at the end': [RESET, LARGEST],
  'a start at the first message of a partition that was added while the group ran': [
    { ...ADDED, ...REPLAYED, started: { ...started('A', {}), atMs: -300 } },
    LARGEST,
  ],
  'a start at the first message in doubt, because the topic has offsets': [
    { ...WITH_OFFSETS, ...REPLAYED },
    { ...LARGEST, kafka: '4' },
  ],
  'a start at the end of a deleted topic that an isolated broker still serves': [
    startWhileDeleted(2),
    LARGEST,
  ],
};

export const NARROW: Narrow = {
  'a skip after offsets have expired, unless the reset is to the oldest message': [
    'nothing is skipped',
    [{ ...WITH_OFFSETS, ...expired(-50, 0) }, IN_KAFKA],
    [{}, LARGEST],
  ],
  'a skip in an added partition, if the older member has lost its session and ended without noticing': [
    'nothing is skipped',
    [besideUnawareMember(-2000, STALL_OF_C), LARGEST],
    [besideUnawareMember(-7000, STALL_OF_C)],
  ],
  'that skip in a ZooKeeper group, if the older member was cut off from ZooKeeper and not from a broker': [
    'nothing is skipped',
    [besideUnawareMember(-7000, silenceOf('C', 1)), LARGEST],
    [besideUnawareMember(-7000, silenceOf('C', 'zookeeper'))],
  ],
  'that skip in a coordinator group, if the silence has lasted the session minus one heartbeat': [
    'nothing is skipped',
    [besideUnawareMember(-6900, silenceOf('C', 'all')), { ...LARGEST, ...COORDINATED, ...TEN_SECONDS }],
    [besideUnawareMember(-7000, silenceOf('C', 'all'))],
  ],
  "that skip in a migration after the brokers' silence, if the member may have joined the coordinator": [
    'nothing is skipped',
    [unawareIn('zookeeper', silenceOf('C', 'brokers')), { ...LARGEST, ...MIGRATING, ...TEN_SECONDS }],
    [unawareIn('joining', silenceOf('C', 'brokers'))],
  ],
  'a skip of a message from after addMessageStreams, if a fault can delay the look-up': [
    'nothing is skipped',
    [addedTopic(5), LARGEST],
    [{ restart: fault(-100, 8, { kind: 'restart broker', broker: 1 }) }],
  ],
  'an early start after a truncation, if the logs diverge there': [
    'nothing is replayed',
    [resetAfterTruncation(0), { ...IN_KAFKA, ...LARGEST }],
    [resetAfterTruncation(1)],
  ],
  'a start at the first message of an old partition that was empty, if no znode shows its age': [
    'nothing is replayed',
    [
      {
        ...REPLAYED,
        started: started('A', { atMs: -200 }),
        creating: { atMs: -300, type: 'creating', partitions: [partition] },
      },
      LARGEST,
    ],
    [{}, { kafka: '4' }],
  ],
  'a start at the end of an added partition, if the recreation of the topic has just deleted its offsets': [
    'nothing is skipped',
    [WITH_OFFSETS, LARGEST],
    [{ rewrite: { atMs: -200, type: 'rewritten', partition: 'a/1', endOffset: 0, cause: 'recreation' } }],
  ],
  'a skip in a recreated topic, if the member has not read the old one': [
    'nothing is skipped',
    [skipAfterRecreation('A'), LARGEST],
    [skipAfterRecreation('C')],
  ],
  'the same if it has removed the streams of that topic since': [
    'nothing is skipped',
    [
      {
        ...skipAfterRecreation('A'),
        removal: { atMs: 940, member: 'A', type: 'streams ending', topic: 'b' },
      },
      LARGEST,
    ],
    [{ removal: { atMs: 940, member: 'A', type: 'streams ending', topic: 'a' } }],
  ],
};
