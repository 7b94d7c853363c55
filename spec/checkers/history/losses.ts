/** Histories about messages that are never processed. */
import {
  assigned,
  call,
  commit,
  CUT_OFF,
  EQUAL_OFFSETS,
  event,
  fault,
  IN_KAFKA,
  partition,
  produced,
  read,
  rewritten,
  seek,
  survey,
  TRUNCATED,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const SKIPPED: Lines = { ...TRUNCATED, anew: [], finalCommit: commit(20_010, 'B', 1) };
/** A commits its position long after the topic was created again. */
const WRITTEN_BACK: Lines = {
  ...rewritten('recreation', 0, -1000),
  old: [0, 1].map((offset) => ({ atMs: -2000, type: 'produced', partition, offset, value: `v${offset}` })),
};
/** The topic is recreated just before A's last commit, and B starts at that offset. */
const RACED: Lines = { ...rewritten('recreation', 0, 915), anew: [] };
/** Nobody processes the fifth message. The last survey has this probe, or none for the partition. */
const unreadFifth = (probe: number | null): Lines => ({
  fifth: produced(13_500, 4),
  survey: survey(14_000, ['B'], {
    partitions: probe === null ? [] : [{ partition, probe, owners: ['B'] }],
  }),
});
/** Nobody gets the second message. B's start is recorded at 1000, at the third, to which it seeks from `calledMs` on. */
const seekAtStart = (calledMs: number): Lines => ({
  second: [],
  lastCommit: [],
  seek: call(calledMs, 1005, { kind: 'seek', partition, goal: { offset: 2 } }).map((one) => ({
    ...one,
    member: 'B',
  })),
});
/** A never finishes the second message. This member gets the partition at the third, and seeks there. */
const seekPastWork = (member: string): Lines => ({
  second: read(200, 'A', 1).slice(0, 1),
  lastCommit: [],
  between: [
    assigned(940, member, 2),
    ...seek(950, { offset: 2 }).map((one) => ({ ...one, member })),
    commit(960, member, 2),
    event(970, member, 'released'),
  ],
});

export const WRONG = {
  'nothing is lost': {
    'a skipped message': [{ third: [], finalCommit: commit(20_010, 'B', 2) }],
    'a message that only a killed member has started': [
      {
        second: read(200, 'A', 1).slice(0, 1),
        lastCommit: [],
        endOfA: event(930, 'A', 'killed'),
        finalCommit: [],
        endOfB: event(20_050, 'B', 'killed'),
      },
    ],
    'a message that has replaced a truncated one': [SKIPPED, IN_KAFKA],
    'a message after the old end of a log, even without epochs': [
      { ...SKIPPED, third: [] },
      { kafka: '1.1' },
    ],
    'a message of a recreated topic': [
      { ...rewritten('recreation', 0), anew: [], finalCommit: [], endOfB: event(20_050, 'B', 'killed') },
    ],
    'a message of a recreated topic, after a racing commit that its member has not corrected': [RACED],
    'a message of a recreated topic, although an equal offset allows repeats': [
      { ...EQUAL_OFFSETS, anew: [], again: [] },
    ],
    'a wrong payload': [{ produced: { atMs: 0, type: 'produced', partition, offset: 1, value: 'other' } }],
  },
  'no old offset is written back': { 'a position in the deleted topic': [WRITTEN_BACK] },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a message that a seek has passed': [{ second: seek(200, { offset: 2 }) }],
  'a member that reads a recreated topic from its start': [rewritten('recreation', 0)],
  'a skip after a truncation, with brokers that have no epochs': [SKIPPED, { ...IN_KAFKA, kafka: '1.1' }],
  'a skip after a truncation, by a new owner with an offset from ZooKeeper': [SKIPPED],
  'a skip after a commit that has raced with the recreation of its topic, if its member is killed': [
    { ...RACED, endOfA: event(930, 'A', 'killed') },
  ],
  'a commit that has raced with the recreation of its topic, and is corrected': [
    { ...rewritten('recreation', 0, 915), corrected: commit(925, 'A', 0), assignedB: assigned(1000, 'B', 0) },
  ],
  'a fetch from a recreated topic at the old position, with brokers that have no topic ids': [
    { ...rewritten('recreation', 0, 300), early: read(400, 'A', 2), lastCommit: [] },
    { kafka: '1.1' },
  ],
};

export const NARROW: Narrow = {
  'a skip in a recreated topic, if the members cannot notice the recreation at all': [
    'nothing is lost',
    [
      {
        ...rewritten('recreation', 0, 300),
        early: read(400, 'A', 2),
        earlyCommit: [],
        lastCommit: [],
        anew: [],
        assignedB: assigned(1000, 'B', 3),
        third: [],
      },
      { kafka: '1.1' },
    ],
    [{ CUT_OFF, lastCommit: commit(310, 'A', 2) }],
  ],
  'an old offset in Kafka for a recreated topic, if ZooKeeper is down and topics have no ids': [
    'no old offset is written back',
    [
      { ...WRITTEN_BACK, lastCommit: commit(920, 'A', 2, IN_KAFKA), earlyCommit: [] },
      { ...IN_KAFKA, kafka: '1.1' },
    ],
    [{ restart: fault(800, 950, { kind: 'restart zookeeper', servers: [1] }) }],
  ],
  'an unprocessed message, if it comes after the last probe': [
    'nothing is lost',
    [unreadFifth(4)],
    [unreadFifth(3)],
  ],
  'an unprocessed message, if nobody subscribes to its topic at the end': [
    'nothing is lost',
    [unreadFifth(4)],
    [unreadFifth(null)],
  ],
  'a start beyond the stored offset, if a seek has waited for the claim': [
    'nothing is lost',
    [seekAtStart(1001)],
    [seekAtStart(999)],
  ],
  'an unfinished message, if the member that was working on it has sought past it': [
    'nothing is lost',
    [seekPastWork('C')],
    [seekPastWork('A')],
  ],
};
