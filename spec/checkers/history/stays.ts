/** Histories about partitions that are lost, released or kept waiting. */
import type { Entry } from '../../tools/schedules/check/History';
import type { Action } from '../../tools/schedules/plan/Schedule';
import { BACKLOG, BACKLOG_TOPIC } from '../../tools/schedules/plan/withBacklog';
import {
  assigned,
  assignment,
  attempt,
  BROKER_RESTART,
  commit,
  COOPERATIVE,
  COORDINATED,
  DISAPPEARED,
  event,
  fault,
  heartbeat,
  join,
  LOST,
  MIGRATING,
  MIXED,
  partition,
  pause,
  produced,
  read,
  REAL,
  silenceOf,
  stalled,
  started,
  SWITCHED,
  threw,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

/** B's second message is written a second before B delivers it. */
const PAUSED: Lines = {
  ...COOPERATIVE,
  produced: { atMs: 12_000, type: 'produced', partition, offset: 3, value: 'v3' },
};
/** B releases the partition in a rebalance, and gets it again. */
const RESTARTED: Lines = {
  ...COOPERATIVE,
  restart: [attempt(5000, 'B'), commit(5010, 'B', 3), event(5020, 'B', 'released')],
  back: assigned(5030, 'B', 3),
};
/** After a message of 3 s, the partition goes to another stream of B. That takes long, and then it moves on to this stream. */
const movedBetweenStreams = (lastThread: string): Lines => ({
  ...COOPERATIVE,
  assignedB: { ...assigned(1000, 'B'), side: 'coordinator' },
  third: read(1100, 'B', 2, 4200),
  away: [
    { atMs: 4200, member: 'B', type: 'drained', sinceMs: 4150 },
    commit(11_000, 'B', 3),
    event(11_010, 'B', 'released'),
    { ...assigned(11_020, 'B', 3, 'B-1'), side: 'coordinator' },
  ],
  back: [event(11_030, 'B', 'released'), { ...assigned(11_040, 'B', 3, lastThread), side: 'coordinator' }],
});
/** A is granted the partition, which is revoked before A starts it. An older heartbeat is recorded only after that. */
const REVOKED_BEFORE_START: Lines = {
  ...COOPERATIVE,
  granted: [heartbeat(-500, 'A', []), assignment(-499, 'A', [partition])],
  revoked: [heartbeat(-300, 'A', [partition]), assignment(-299, 'A', [])],
  stuck: { ...heartbeat(-900, 'A', []), atMs: -100 },
  assignedA: { ...assigned(0, 'A'), side: 'coordinator' },
};
/** A loses its partition while the coordinator holds back the response to its join. */
const LONG_JOIN: Lines = {
  ...COOPERATIVE,
  assignedA: [assignment(-8100, 'A', [partition]), assigned(-8090, 'A')],
  join: join(-8080, 'A', [partition]),
  endOfA: event(930, 'A', 'lost'),
};
/** The rebalance timeout is 12 s: the session and two heartbeat intervals. */
const SHORT_REBALANCES = { ...COORDINATED, maxPollMs: 3000 };
/** The coordinator sends the assignment 20 ms before A gives up. */
const lateAssignment = (frameMs: number): Lines => ({
  ...LONG_JOIN,
  started: ['A', 'B'].map((member) =>
    started(member, { isCooperative: true, latency: { frameMs, writeMs: 0 } }),
  ),
  late: assignment(910, 'A', [partition]),
});
/** C releases the partition at -100, and its deletion removes the owner node of A. */
const lateRelease = (disappearedMs: number): Lines => ({
  ...COOPERATIVE,
  ofC: [
    event(-100, 'C', 'released'),
    { ...DISAPPEARED, atMs: disappearedMs, member: 'C' },
    { atMs: 925, type: 'owner node', member: 'C', partition, change: 'deleted' },
  ],
  endOfA: event(930, 'A', 'lost'),
});
const LITTLE_MEMORY: Lines = { started: started('C', { hasLittleMemory: true }) };
/** C reads two equal backlogs. In each turn, a partition delivers this many messages. */
const backlog = (...perTurn: [number, number]): Lines => {
  const names = perTurn.map((_, n) => `${BACKLOG_TOPIC}/${n}`);
  const length = BACKLOG.writes * BACKLOG.messagesPerWrite;
  const entries = perTurn.flatMap((count, n) =>
    Array.from({ length }, (_, offset): Entry[] => {
      const at = { partition: `${BACKLOG_TOPIC}/${n}`, offset };
      const atMs = 31_000 + 100 * Math.floor(offset / count) + 50 * n + 2 * (offset % count);
      return [...produced(30_000, offset), ...read(atMs, 'C', offset)].map((one) => ({ ...one, ...at }));
    }),
  );
  const partitions = names.map((name) => ({ partition: name, position: 0, thread: 'C-0' }));
  return { backlog: [{ ...assigned(29_000, 'C'), partitions }, ...entries.flat()] };
};
/** B starts two calls at once, and finishes the second at once. Later it releases the partition, and gets it back. */
const besideQuickCall = (firstDoneMs: number): Lines => ({
  started: ['A', 'B'].map((member) =>
    started(member, { isCooperative: true, loop: 'forEach', order: 'none' }),
  ),
  assignedB: { ...assigned(1000, 'B'), side: 'coordinator' },
  third: read(1100, 'B', 2, firstDoneMs),
  probe: read(1100, 'B', 3),
  away: [
    commit(4300, 'B', 4),
    event(4310, 'B', 'released'),
    { ...assigned(4320, 'B', 4), side: 'coordinator' },
  ],
});
/** After the switch, B loses the partition at the coordinator after this fault. */
const lostAfterSwitch = (action: Action): Lines => ({
  ...SWITCHED,
  cutOff: fault(14_500, 19_000, action),
  finalCommit: [],
  endOfB: event(19_000, 'B', 'lost'),
});

export const WRONG = {
  'partitions take turns': {
    'a partition that gets a third of the share of another': [backlog(15, 5)],
    'a fifth of that share with little memory': [{ ...backlog(15, 3), ...LITTLE_MEMORY }],
    'a backlog that nobody reads': [
      {
        backlog: { atMs: 30_000, type: 'produced', partition: `${BACKLOG_TOPIC}/0`, offset: 0, value: 'v0' },
      },
    ],
  },
  'what stays goes on': {
    'a release of a partition that was being read when the listener threw': [
      { ...RESTARTED, ...threw(4000, 'beforeStartingFetchers') },
    ],
    'a message that waits while its stream is idle': [PAUSED],
    'a message that waits after the loops of another topic have started late': [
      { ...PAUSED, late: { atMs: 11_500, member: 'B', type: 'reading', topic: 'b' } },
    ],
    'such a message while another member is cut off': [
      { ...PAUSED, other: fault(11_000, 13_000, { kind: 'stall', member: 'A' }) },
    ],
    'a partition that is released, and comes back to its stream': [RESTARTED],
    'a partition that is released, although the leader has assigned it again': [
      { ...COOPERATIVE, assignment: assignment(890, 'A', [partition]) },
      COORDINATED,
    ],
    'a partition that leaves a slow stream, and then moves on to a third one': [
      movedBetweenStreams('B-2'),
      { maxPollMs: 3000 },
    ],
    'a loss without a fault': [{ ...COOPERATIVE, endOfA: event(930, 'A', 'lost') }],
    'such a loss of an eager member in ZooKeeper that repeats nothing': [LOST],
    'such a loss at a real coordinator': [LOST, { ...COORDINATED, ...REAL }],
    'a loss on real servers without a fault or a stall': [{ ...COOPERATIVE, ...LOST }, REAL],
    'a loss after a stall of another member': [{ ...LOST, ...stalled('member', 'B') }, REAL],
    'a loss long after a stall': [{ ...LOST, ...stalled('member', 'A', -5200) }, REAL],
    'a loss before a stall': [{ ...LOST, ...stalled('member', 'A', 5000) }, REAL],
    'a loss after a stall of embedded servers': [{ ...LOST, ...stalled('zookeeper') }],
    'a loss in ZooKeeper after a stall of Kafka': [{ ...LOST, ...stalled('kafka') }, REAL],
    'a loss in ZooKeeper after a fault of a broker': [{ ...LOST, BROKER_RESTART }],
    'a loss to a member that releases a node which it had lost before': [lateRelease(-200)],
    'a loss after the assignment has arrived': [lateAssignment(5), SHORT_REBALANCES],
    'a loss in ZooKeeper during a long join at the coordinator': [
      LONG_JOIN,
      { ...SHORT_REBALANCES, membership: 'zookeeper' },
    ],
    'a loss after max.poll.interval.ms, but within the rebalance timeout': [
      { ...LONG_JOIN, join: join(-3080, 'A', [partition]) },
      SHORT_REBALANCES,
    ],
    'a loss in a long rebalance': [LONG_JOIN, { ...COORDINATED, kafka: '3.9' }],
    'a loss after the owner node of another partition was deleted': [
      {
        ...COOPERATIVE,
        disappeared: { ...DISAPPEARED, atMs: 925, partition: 'a/1' },
        endOfA: event(930, 'A', 'lost'),
      },
    ],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a loss to a release that was in flight when its owner node was deleted': [lateRelease(-50)],
  'a message that waits during a pause': [{ ...PAUSED, pause: pause(11_000, 12_990, { partition }, 'B') }],
  'a release after the listener has thrown': [
    {
      ...RESTARTED,
      ...threw(1010, 'beforeStartingFetchers'),
      restart: event(1020, 'B', 'released'),
      back: assigned(1030, 'B'),
    },
  ],
  'partitions that deliver a fetch each in turn': [backlog(15, 15)],
  'a third of the share of another partition with little memory': [{ ...backlog(15, 5), ...LITTLE_MEMORY }],
  'a loss in a rebalance that outlasts its timeout': [LONG_JOIN, SHORT_REBALANCES],
  'the same while the assignment is in flight': [lateAssignment(50), SHORT_REBALANCES],
  'a partition that returns to a slow stream long after its message': [
    movedBetweenStreams('B-0'),
    { maxPollMs: 3000 },
  ],
  'a loss after a stall of the member': [{ ...LOST, ...stalled('member') }, REAL],
  'a loss after a stall of the proxies': [{ ...LOST, ...stalled('proxies') }, REAL],
  'a loss in a stall of ZooKeeper that another member has measured': [
    { ...LOST, ...stalled('zookeeper', 'B', 1500) },
    REAL,
  ],
  'a partition that stays while others come and go': [
    {
      ...COOPERATIVE,
      others: [{ atMs: 5000, member: 'B', type: 'released', partitions: ['a/1'] }, assigned(5010, 'B', 3)],
    },
  ],
  'a cooperative member that joins with its partition, and releases it when the leader says so': [
    { ...COOPERATIVE, rounds: [join(800, 'A', [partition]), assignment(890, 'A', []), join(950, 'A', [])] },
    COORDINATED,
  ],
  'a message that waits in an eager member': [{ ...PAUSED, started: [] }],
  'a message that waits for the work on another': [{ ...PAUSED, third: read(1100, 'B', 2, 12_900) }],
  'a message that waits after its loop has started late': [
    { ...PAUSED, late: { atMs: 11_500, member: 'B', type: 'reading', topic: 'a' } },
  ],
  'a message that waits for a broker': [
    { ...PAUSED, restart: fault(11_000, 11_900, { kind: 'restart broker', broker: 1 }) },
  ],
  'a partition that moves to another stream of its member': [
    { ...RESTARTED, back: assigned(5030, 'B', 3, 'B-1') },
  ],
  'a partition that comes back because the group has changed again': [
    { ...RESTARTED, change: event(5025, 'A', 'registration') },
  ],
  'a loss in a rebalance that outlasts the session timeout, with Kafka 0.9': [
    LONG_JOIN,
    { ...COORDINATED, kafka: '0.9' },
  ],
  'a cooperative member that releases its partition for a switch': [
    { ...SWITCHED, ...COOPERATIVE, assignedB: { ...assigned(1000, 'B', 2, 'A-0'), side: 'coordinator' } },
    MIGRATING,
  ],
};

export const NARROW: Narrow = {
  'a release of a partition that was revoked before its start, although an old heartbeat ends in between': [
    'what stays goes on',
    [{ ...REVOKED_BEFORE_START, revoked: heartbeat(-300, 'A', [partition]) }, MIXED],
    [REVOKED_BEFORE_START],
  ],
  'the same if no later heartbeat has got the partition back': [
    'what stays goes on',
    [
      { ...REVOKED_BEFORE_START, back: [heartbeat(-200, 'A', []), assignment(-199, 'A', [partition])] },
      MIXED,
    ],
    [{ back: [] }],
  ],
  'a release, if one of two calls that began together has exceeded max.poll.interval.ms': [
    'what stays goes on',
    [besideQuickCall(2000), { maxPollMs: 3000 }],
    [besideQuickCall(4200)],
  ],
  'a loss at the coordinator, if the migrating member was cut off from the brokers and not from ZooKeeper': [
    'what stays goes on',
    [lostAfterSwitch(silenceOf('B', 'zookeeper')), MIGRATING],
    [lostAfterSwitch(silenceOf('B', 'brokers'))],
  ],
  'a loss while the leader does not assign, if a member had a fault': [
    'what stays goes on',
    [LONG_JOIN, { ...COORDINATED, kafka: '1.1' }],
    [{ stall: fault(-5000, 950, { kind: 'stall', member: 'B' }) }],
  ],
};
