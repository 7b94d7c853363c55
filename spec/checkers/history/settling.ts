/** Histories about how a group settles, and how a migration follows its commands. */
import type { MigrationPhase } from '../../../lib';
import type { Entry } from '../../tools/schedules/check/History';
import {
  attempt,
  BROKER_RESTART,
  command,
  commit,
  COORDINATED,
  event,
  fault,
  heartbeat,
  join,
  MIGRATING,
  MIXED,
  phase,
  read,
  survey,
  surveyIn,
  SWITCHED,
  threw,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

/** B's listener throws in the last of several failed attempts, just before the faults end. */
const backedOff = (failures: number, retryMs: number): Lines => ({
  failures: Array.from({ length: failures }, (_, index) => attempt(1800 + index, 'B')),
  ...threw(1900, 'beforeReleasingPartitions'),
  retry: attempt(retryMs, 'B'),
  survey: [survey(14_000, []), survey(17_000)],
});
/** A has tried these addresses of one broker, and the group settles only after that attempt has lasted `forMs`. */
const badAddresses = (addresses: string[], forMs = 30_000): Lines => ({
  tried: addresses.map((address) => ({
    atMs: 2000,
    member: 'A',
    type: 'bad address',
    address,
    port: 1,
    behaviour: 'is silent',
  })),
  timeout: { atMs: 2000 + forMs, member: 'A', type: 'silent connection closed', port: 1, sinceMs: 2000 },
  survey: survey(3000 + forMs),
  leaving: event(40_000, 'B', 'leaving'),
  finalCommit: commit(40_010, 'B', 4),
  endOfB: event(40_050, 'B', 'released'),
  left: event(40_100, 'B', 'left'),
});
const stateWritten = (atMs: number, name: MigrationPhase, calledOff: string | null = null): Entry => ({
  atMs,
  member: 'A',
  type: 'state written',
  phase: name,
  goal: 'coordinator',
  calledOff,
});
/** C follows the phase metadata back to the coordinator, so the migration controller cancels the return. */
const RETURN_CANCELLED: Lines = {
  ...SWITCHED,
  states: [
    stateWritten(1500, 'returning'),
    stateWritten(1900, 'coordinator', `"g_C" did not leave the coordinator's group`),
  ],
  ofC: phase(1700, 'coordinator', ['C']),
};
/** C has stopped after claiming another partition, and is still in the group, which keeps rebalancing. */
const STOPPED_BETWEEN_ROUNDS: Lines = {
  joins: [join(1500, 'C', ['b/0']), join(12_000, 'A', [])],
  survey: survey(14_000, ['B'], { registered: ['A', 'B', 'C'] }),
};
/** C, a classic member, and D, which has Kafka 4's protocol, have stopped. One of them outlasts two session timeouts. */
const stoppedInMixedGroup = (member: string): Lines => ({
  classic: join(1500, 'C', []),
  heartbeat: heartbeat(1500, 'D', []),
  survey: [survey(14_000, ['B'], { registered: ['A', 'B', member] }), survey(17_000)],
});
/** C runs, but is not in the group. */
const lockedOut = (isRefused: boolean): Lines => ({
  BROKER_RESTART,
  join: { ...join(1000, 'C', []), isRefused },
  survey: survey(14_000, ['B'], { lockedOut: ['C'] }),
});

export const WRONG = {
  'follows the commands': {
    'a goal that nobody has set': [{ ...SWITCHED, command: [] }, MIGRATING],
    'a later command without an effect': [{ ...SWITCHED, back: command(1500, 1600, 'back') }, MIGRATING],
    'a switch that is called off': [
      {
        ...SWITCHED,
        off: {
          atMs: 500,
          member: 'A',
          type: 'state written',
          phase: 'joining',
          goal: 'zookeeper',
          calledOff: 'a timeout',
        },
      },
      MIGRATING,
    ],
  },
  settles: {
    'a stopped static member that rebalances keep in the group': [
      STOPPED_BETWEEN_ROUNDS,
      { ...COORDINATED, maxPollMs: 3000 },
    ],
    'a migration that stays on its way': [{ ...SWITCHED, survey: surveyIn('joining') }, MIGRATING],
    'a member that stays on the old side': [
      { ...SWITCHED, survey: surveyIn('coordinator', ['A']) },
      MIGRATING,
    ],
    'a member in another phase than its group': [
      { ...SWITCHED, other: phase(6000, 'returning', ['A']) },
      MIGRATING,
    ],
    'a partition without an owner': [{ survey: survey(14_000, []) }],
    'a partition with two owners': [{ survey: survey(14_000, ['B', 'A']) }],
    'an owner that is not the reader': [{ survey: survey(14_000, ['A']) }],
    'an owner that does not read': [{ probe: read(15_000, 'B', 3) }],
    'a second member that thinks it is the owner': [{ endOfA: [] }],
    'a member that never came back': [{ survey: survey(14_000, ['B'], { registered: ['B'] }) }],
    'a dead member in the group': [{ survey: survey(14_000, ['B'], { live: ['B'] }) }],
    'a group that settles too late': [{ survey: [survey(14_000, []), survey(15_000)] }],
    'a backoff of 13 s after only six failed attempts': [backedOff(6, 15_000)],
    'the same after seven attempts, one of which has succeeded': [
      { ...backedOff(7, 15_000), success: { atMs: 1800.5, member: 'B', type: 'rebalanced' } },
    ],
    'the same after seven failed attempts, if no listener threw': [{ ...backedOff(7, 15_000), threw: [] }],
    'a group that settles long after a backoff has ended': [backedOff(7, 10_000)],
    'a run without a survey': [{ survey: [] }],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'one more heartbeat to settle after an abandoned join': [
    { join: join(1900, 'C', [], true), survey: [survey(14_000, []), survey(17_000)] },
  ],
  'a backoff of 13 s after a listener has failed the seventh attempt in a row': [backedOff(7, 15_000)],
  'either goal after two commands at once': [{ ...SWITCHED, back: command(350, 450, 'back') }, MIGRATING],
  'a killed command without an effect': [{ ...SWITCHED, back: command(1500, 1600, 'back', true) }, MIGRATING],
};

export const NARROW: Narrow = {
  'two cancelled returns, if the member could not reach ZooKeeper in both': [
    'follows the commands',
    [
      {
        ...RETURN_CANCELLED,
        earlier: [
          stateWritten(1200, 'returning'),
          stateWritten(1400, 'coordinator', `"g_C" did not leave the coordinator's group`),
          ...phase(1300, 'coordinator', ['C']),
        ],
        cutOff: fault(1550, 1800, { kind: 'break', member: 'C', target: 'zookeeper', share: 1 }),
      },
      MIGRATING,
    ],
    [{ cutOff: fault(1250, 1800, { kind: 'break', member: 'C', target: 'zookeeper', share: 1 }) }],
  ],
  'late settling, if all addresses were bad': [
    'settles',
    [badAddresses(['a', 'b'])],
    [badAddresses(['a', 'b', 'c'])],
  ],
  'late settling, if all addresses were bad until another one began to work': [
    'settles',
    [badAddresses(['a', 'b'], 21_000)],
    [badAddresses(['a', 'b', 'c'], 21_000)],
  ],
  'late settling, if the member has waited at a silent address for as long as the others stayed bad': [
    'settles',
    [badAddresses(['a', 'b', 'c'], 19_900)],
    [badAddresses(['a', 'b', 'c'], 20_000)],
  ],
  'a stopped member that stays in a mixed group a little longer, if it is a classic one': [
    'settles',
    [stoppedInMixedGroup('D'), MIXED],
    [stoppedInMixedGroup('C')],
  ],
  'the same if another stopped member can have converted the group': [
    'settles',
    [{ ...stoppedInMixedGroup('C'), heartbeat: heartbeat(1500, 'A', []) }, MIXED],
    [stoppedInMixedGroup('C')],
  ],
  'a cancelled return, if the member could not reach ZooKeeper': [
    'follows the commands',
    [RETURN_CANCELLED, MIGRATING],
    [{ cutOff: fault(1550, 1800, { kind: 'break', member: 'C', target: 'zookeeper', share: 1 }) }],
  ],
  'a running member outside its group, if the coordinator has refused its strategies': [
    'settles',
    [lockedOut(false), COORDINATED],
    [lockedOut(true)],
  ],
  'the same if the coordinator may have moved': [
    'settles',
    [{ ...lockedOut(true), BROKER_RESTART: [] }, COORDINATED],
    [{ BROKER_RESTART }],
  ],
};
