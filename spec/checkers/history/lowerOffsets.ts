/** Histories about commits that lower a stored offset. */
import {
  assigned,
  assignment,
  call,
  commit,
  commitCall,
  COOPERATIVE,
  COORDINATED,
  CUT_OFF,
  DISAPPEARED,
  event,
  expired,
  fault,
  IN_KAFKA,
  MANUAL,
  WITH_PHASE,
  MIGRATING,
  node,
  partition,
  phase,
  read,
  rewritten,
  seek,
  SOUGHT,
  SWITCHED,
  TRUNCATED,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

/** B takes the partition after A's owner node was deleted. A's commit lowers B's offset at 2000. */
const crossingCommit = (sentMs: number): Lines => ({
  ...COOPERATIVE,
  DISAPPEARED,
  drained: [],
  created: node(990, 'B', 'created'),
  assignedB: assigned(1000, 'B', 1),
  again: read(1050, 'B', 1),
  newer: commit(1200, 'B', 3),
  lastCommit: commit(sentMs, 'A', 2, { arrivedMs: 2000, atMs: 2001 }),
  endOfA: event(1945, 'A', 'lost'),
});
const lateCommit = (store: 'kafka' | 'zookeeper'): Lines => ({
  CUT_OFF,
  lastCommit: commit(920, 'A', 2, { store, arrivedMs: 1500, atMs: 1501 }),
  endOfA: event(930, 'A', 'lost'),
  newer: commit(1200, 'B', 3, { store }),
});
/**
 * The log loses A's commit. A reads past that offset in the new log, but only refreshes it. So B starts where the logs
 * diverge.
 */
const REFRESHED_AFTER_TRUNCATION: Lines = {
  ...rewritten('election', 1, 400),
  earlyCommit: [...commitCall(299, 2), commit(300, 'A', 2, IN_KAFKA)],
  readOn: [...read(500, 'A', 1).map((one) => ({ ...one, value: 'new1' })), ...read(510, 'A', 2)],
  lastCommit: commit(920, 'A', 2, IN_KAFKA),
  back: [...commitCall(1019, 1).map((one) => ({ ...one, member: 'B' })), commit(1020, 'B', 1, IN_KAFKA)],
  finalCommit: [],
};
/** A reads up to offset 2 in the new log, stores that offset, and then goes back to where the logs diverge. */
const RETRIED_AFTER_TRUNCATION: Lines = {
  ...REFRESHED_AFTER_TRUNCATION,
  earlyCommit: [],
  call: [],
  readOn: read(500, 'A', 1).map((one) => ({ ...one, value: 'new1' })),
  retry: commit(600, 'A', 2, IN_KAFKA),
  back: commit(610, 'A', 1, IN_KAFKA),
  anew: [],
  finalCommit: commit(20_010, 'B', 4, IN_KAFKA),
};
/** A is killed, and its last commit arrives between B's start and B's first commit. */
const COMMIT_OF_KILLED: Lines = {
  endOfA: event(930, 'A', 'killed'),
  lastCommit: commit(920, 'A', 2, { isAbandoned: true, arrivedMs: 1010, atMs: 1011 }),
  assignedB: assigned(1000, 'B', 1),
  again: [commit(1020, 'B', 1), ...read(1050, 'B', 1)],
};
/** A asks for a commit of 1 when 2 is in flight. The lower offset is stored last. */
const LOWER_COMMIT: Lines = {
  call: call(300, 600, { kind: 'commit', positions: { [partition]: 1 }, form: 'listed' }),
  commits: [commit(500, 'A', 2), commit(510, 'A', 1)],
};
/** A stores 2, seeks to this offset, and stores 1. */
const dropAfterSeek = (offset: number): Lines => ({
  commits: [commit(300, 'A', 2), commit(510, 'A', 1)],
  seek: seek(400, { offset }),
  anew: offset < 2 ? read(600, 'A', 1) : [],
});
/** A stores 2, seeks back, and gets the partition again in a rebalance. Then it stores 2 once more, and 1 after that. */
const REFRESHED_AFTER_SEEK: Lines = {
  ...SOUGHT,
  call: [...commitCall(149, 1), ...commitCall(299, 2), ...commitCall(919, 1)],
  back: [event(820, 'A', 'released'), assigned(830, 'A', 1)],
  commits: [commit(300, 'A', 2), commit(850, 'A', 2)],
  finalCommit: [],
};

/** Long after B has left, C gets the partition, and commits phase metadata without an offset. */
const PHASE_OF_LATECOMER: Lines = {
  ...SWITCHED,
  latecomer: [
    ...phase(89_000, 'coordinator', ['C']),
    assignment(89_900, 'C', [partition]),
    commit(90_000, 'C', -1, WITH_PHASE),
  ],
};
/** The topic is recreated before the group's first commit, with a/0 as a new partition. B finds no offset for it. */
const discardedOffsets = (recreatedMs: number): Lines => ({
  recreation: { atMs: recreatedMs, type: 'rewritten', partition: 'a/1', endOffset: 0, cause: 'recreation' },
  assignedB: assigned(1000, 'B', -1),
  again: [commit(1010, 'B', 0), ...read(1050, 'B', 0), ...read(1060, 'B', 1)],
});

export const WRONG = {
  'offsets never go back': {
    'a copy of an outdated offset': [{ ...SWITCHED, refresh: commit(5000, 'A', 1) }, MIGRATING],
    'a smaller offset of the next owner': [{ back: commit(1200, 'B', 1) }],
    'a late commit to ZooKeeper': [lateCommit('zookeeper')],
    'an abandoned commit after that of the next owner in a coordinator group': [
      {
        ...lateCommit('kafka'),
        lastCommit: commit(920, 'A', 2, { ...IN_KAFKA, isAbandoned: true, arrivedMs: 1500, atMs: 1501 }),
      },
      COORDINATED,
    ],
    'a late commit in a coordinator group': [lateCommit('kafka'), COORDINATED],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a smaller offset after a seek': [{ ...SOUGHT, newer: commit(300, 'A', 2) }],
  'a late commit to Kafka in a ZooKeeper group': [lateCommit('kafka'), IN_KAFKA],
  'an abandoned commit after a newer one of the same member in a coordinator group': [
    {
      earlyCommit: commit(150, 'A', 1, { ...IN_KAFKA, isAbandoned: true, arrivedMs: 500, atMs: 501 }),
      newer: commit(300, 'A', 2, IN_KAFKA),
    },
    COORDINATED,
  ],
  'a member that continues where the logs diverge': [{ ...TRUNCATED, back: commit(1020, 'B', 1) }, IN_KAFKA],
  'a smaller offset that the server refused': [{ back: commit(1200, 'B', 1, { outcome: 'refused' }) }],
};

export const NARROW: Narrow = {
  'phase metadata without an offset, if the stored one has expired before': [
    'offsets never go back',
    [{ ...PHASE_OF_LATECOMER, ...expired(95_000) }, MIGRATING],
    [expired(80_000)],
  ],
  'a second start in a topic that was recreated, if the group had not committed for the old one': [
    'offsets never go back',
    [discardedOffsets(160), { kafka: '4' }],
    [discardedOffsets(-100)],
  ],
  'the same if the brokers use KRaft': [
    'offsets never go back',
    [discardedOffsets(-100)],
    [{}, { kafka: '4' }],
  ],
  'a step back to a truncation, if a retry has stored an offset of the old log': [
    'offsets never go back',
    [RETRIED_AFTER_TRUNCATION, IN_KAFKA],
    [{ earlyCommit: commit(300, 'A', 2, { ...IN_KAFKA, outcome: 'unknown' }) }],
  ],
  'a step back to a truncation, if the retried commit was first sent before the new log was read': [
    'offsets never go back',
    [
      { ...RETRIED_AFTER_TRUNCATION, earlyCommit: commit(550, 'A', 2, { ...IN_KAFKA, outcome: 'unknown' }) },
      IN_KAFKA,
    ],
    [{ earlyCommit: commit(450, 'A', 2, { ...IN_KAFKA, outcome: 'unknown' }) }],
  ],
  'a copy of "no offset" before a recreation, if the topic is already deleted': [
    'offsets never go back',
    [
      { ...rewritten('recreation', 0), copy: [...phase(935, 'preparing', ['B']), commit(940, 'B', -1)] },
      MIGRATING,
    ],
    [
      {
        deletion: fault(932, 950, {
          kind: 'recreate topic',
          topic: 'a',
          refill: 0,
          isolated: null,
          isAtOnce: false,
        }),
      },
    ],
  ],
  "a commit to ZooKeeper that lowers the next owner's offset, if the sender's owner node was deleted": [
    'offsets never go back',
    [{ ...crossingCommit(920), DISAPPEARED: [] }],
    [{ DISAPPEARED }],
  ],
  'the same if it was sent within a second of the deletion': [
    'offsets never go back',
    [{ ...crossingCommit(1960), endOfA: event(1970, 'A', 'killed') }],
    [crossingCommit(1940)],
  ],
  'the same if it was sent before the member gave up the partition': [
    'offsets never go back',
    [{ ...crossingCommit(1300), endOfA: event(1290, 'A', 'lost') }],
    [{ endOfA: event(1310, 'A', 'lost') }],
  ],
  'the same if the next owner has created its owner node': [
    'offsets never go back',
    [{ ...crossingCommit(920), created: [] }],
    [crossingCommit(920)],
  ],
  "a next owner's commit below such a commit, if it is not below its own last one": [
    'offsets never go back',
    [
      {
        ...crossingCommit(1300),
        ahead: read(300, 'A', 2),
        lastCommit: commit(1300, 'A', 3),
        newer: [commit(1200, 'B', 3), commit(1400, 'B', 2)],
      },
    ],
    [{ newer: [commit(1060, 'B', 2), commit(1400, 'B', 2)] }],
  ],
  'a lower commit after a seek, if the seek has gone back that far': [
    'offsets never go back',
    [dropAfterSeek(2)],
    [dropAfterSeek(1)],
  ],
  'a lower commit that has waited during a seek, if it overwrites no later call': [
    'offsets never go back',
    [{ ...LOWER_COMMIT, seek: seek(400, { offset: 2 }, 2), later: commitCall(499, 2, 'listed') }],
    [{ later: [] }],
  ],
  'a lower commit after a seek forward, if it has waited behind the commit in flight': [
    'offsets never go back',
    [dropAfterSeek(2)],
    [{ commits: [commit(300, 'A', 2, { atMs: 509.5 }), commit(510, 'A', 1)] }],
  ],
  "a killed process's late commit to ZooKeeper, if there is no group": [
    'offsets never go back',
    [COMMIT_OF_KILLED],
    [{}, { membership: 'none' }],
  ],
  'a lower commit, if it has waited during a seek': [
    'offsets never go back',
    [LOWER_COMMIT],
    [{ seek: seek(400, { offset: 2 }, 2) }],
  ],
  'a lower commit after a seek and another commit of the old offset, if commits are manual': [
    'offsets never go back',
    [REFRESHED_AFTER_SEEK],
    [{}, MANUAL],
  ],
  'a step back to a truncation, unless the application has committed the same offset in the new log': [
    'offsets never go back',
    [
      { ...REFRESHED_AFTER_TRUNCATION, call: commitCall(919, 2) },
      { ...IN_KAFKA, ...MANUAL },
    ],
    [{ call: [] }],
  ],
};
