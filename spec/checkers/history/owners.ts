/** Histories about who may read a partition, and what members claim and report. */
import {
  assigned,
  assignment,
  attempt,
  BROKER_RESTART,
  COOPERATIVE,
  COORDINATED,
  CUT_OFF,
  DISAPPEARED,
  event,
  fault,
  heartbeat,
  join,
  MIXED,
  node,
  partition,
  read,
  UNCONVERTED,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const ZOMBIE: Lines = { CUT_OFF, endOfA: event(1300, 'A', 'lost'), zombie: read(1200, 'A', 2) };
const STALL = fault(950, 1199, { kind: 'stall', member: 'A' });
const REFUSED: Lines = {
  created: node(500, 'B', 'created'),
  refused: [attempt(400, 'B'), event(600, 'B', 'claim refused')],
};
const PARTIAL_CLAIM: Lines = {
  ...COOPERATIVE,
  created: node(990, 'B', 'created'),
  refused: [attempt(980, 'B'), event(1010, 'B', 'claim refused')],
};
/** A goes on long after its owner node was deleted, and before B starts. */
const UNAWARE: Lines = {
  disappeared: { ...DISAPPEARED, atMs: -2000 },
  earlyCommit: [],
  lastCommit: [],
  endOfA: event(930, 'A', 'killed'),
};
/** B joins with Kafka 4's protocol and gets the partition, while A, a classic member, still reads it. */
const OVERLOOKED: Lines = {
  join: [join(-20, 'A', []), assignment(-10, 'A', [partition])],
  conversion: heartbeat(990, 'B', [], 0),
  zombie: read(1200, 'A', 2),
  endOfA: event(1300, 'A', 'released'),
};

export const WRONG = {
  'one reader at a time': {
    'a delivery after the release': [{ late: read(940, 'A', 2) }],
    'a delivery after another member has taken over': [ZOMBIE],
    'such a delivery after a simulated stall': [{ ...ZOMBIE, STALL }],
    'a second delivery after a real stall': [{ ...ZOMBIE, STALL, next: read(1210, 'A', 3) }, { slackMs: 1 }],
    'a delivery long after a real stall': [
      { endOfA: event(6300, 'A', 'lost'), zombie: read(6200, 'A', 2), STALL },
      { slackMs: 1 },
    ],
    'a delivery long after the owner node was deleted': [UNAWARE],
    'a delivery beside the next owner, when the deleted owner node was created again': [
      { ...ZOMBIE, DISAPPEARED, created: node(960, 'A', 'created') },
    ],
    'a delivery in the session that follows a forced expiry': [
      {
        ...ZOMBIE,
        expiry: fault(-20, -19, { kind: 'expire', member: 'A' }),
        noticed: event(-10, 'A', 'lost'),
      },
    ],
    'a delivery more than a session timeout after a forced expiry': [
      {
        endOfA: event(8000, 'A', 'lost'),
        zombie: read(7000, 'A', 2),
        expiry: fault(950, 951, { kind: 'expire', member: 'A' }),
      },
    ],
  },
  'claims are rolled back': {
    'an owner node that stays after a failed claim': [REFUSED],
    'such a node while a broker restarts': [{ ...REFUSED, BROKER_RESTART }],
  },
  'partial claims are kept': {
    'a cooperative member that deletes the node it got': [
      { ...PARTIAL_CLAIM, deleted: node(995, 'B', 'deleted') },
    ],
    'a cooperative member that does not start what it got': [{ ...COOPERATIVE, ...REFUSED }],
  },
  'joins tell what is owned': {
    'a join without a partition that is being read': [{ join: join(500, 'A', []) }, COORDINATED],
    'a heartbeat without it': [{ heartbeat: heartbeat(500, 'A', []) }, COORDINATED],
    'a join with a partition that was released': [{ join: join(950, 'A', [partition]) }, COORDINATED],
    'a join with a partition that was lost': [
      { CUT_OFF, endOfA: event(930, 'A', 'lost'), join: join(950, 'A', [partition]) },
      COORDINATED,
    ],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'an orderly handover': [{}],
  'a join with a partition that is claimed again after a failed listener': [
    { again: [assigned(949, 'A', 2), join(950, 'A', [partition]), event(990, 'A', 'released')] },
    COORDINATED,
  ],
  'the message in progress when a real process was stalled': [{ ...ZOMBIE, STALL }, { slackMs: 1 }],
  'a delivery right after a forced expiry': [
    { ...ZOMBIE, expiry: fault(950, 951, { kind: 'expire', member: 'A' }) },
  ],
  'a classic member that reads a recreated topic before it has heard of the conversion': [
    { ...UNCONVERTED, conversion: heartbeat(900, 'B', [], 0) },
    MIXED,
  ],
  'a failed claim that is rolled back': [{ ...REFUSED, deleted: node(550, 'B', 'deleted') }],
  'a partial claim that a cooperative member starts': [PARTIAL_CLAIM],
  'a delivery right after the owner node was deleted': [{ ...ZOMBIE, ...COOPERATIVE, DISAPPEARED }],
  'a delivery seconds after that, if the member was cut off': [
    { ...UNAWARE, silence: fault(-2500, 500, { kind: 'break', member: 'A', target: 'zookeeper', share: 1 }) },
  ],
};

export const NARROW: Narrow = {
  'a second reader after a forced expiry, if that hit the session through which it reads': [
    'one reader at a time',
    [{ ...ZOMBIE, expiry: fault(950, 951, { kind: 'expire', member: 'A', side: 'coordinator' }) }],
    [{ expiry: fault(950, 951, { kind: 'expire', member: 'A', side: 'zookeeper' }) }],
  ],
  'a heartbeat that joins, if it lists no released partition': [
    'joins tell what is owned',
    [{ heartbeat: heartbeat(950, 'A', [partition], 0) }, COORDINATED],
    [{ heartbeat: heartbeat(950, 'A', [], 0) }],
  ],
  'two readers, if the group was converted back and forth': [
    'one reader at a time',
    [OVERLOOKED, MIXED],
    [{ back: { atMs: 980, type: 'converted back' } }],
  ],
};
