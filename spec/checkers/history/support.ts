/** The builders of entries, the correct history that each case changes, and the changes that several subjects use. */
import type { ConsumerRebalanceListener, MigrationPhase } from '../../../lib';
import { checkHistory } from '../../tools/schedules/check/checkHistory';
import {
  History,
  type Entry,
  type EntryOf,
  type Origin,
  type Request,
  type Rules,
  type Scope,
  type SeekGoal,
  type Stall,
  type Survey,
} from '../../tools/schedules/check/History';
import type { Rule } from '../../tools/schedules/check/Violation';
import type { Action, CommandPlan, Target } from '../../tools/schedules/plan/Schedule';

export const partition = 'a/0';
export const RULES: Rules = {
  kafka: '3.9',
  membership: 'zookeeper',
  store: 'zookeeper',
  sessionMs: 6000,
  drainMs: 500,
  slackMs: 0,
  reset: 'smallest',
  commits: 'automatic',
};
export const REAL = { slackMs: 30_000 };
export const IN_KAFKA = { store: 'kafka' } as const;

export type Lines = Record<string, Entry | Entry[]>;
/** The lines that differ from `CORRECT`, and the settings that differ from `RULES`. */
export type Case = [Lines, Partial<Rules>?];
export type Cases = Record<string, Case>;
/** For each rule, histories that break only that rule. */
export type Wrong = Partial<Record<Rule, Cases>>;
/** Each case has the rule, a history that breaks it, and the change with which an exception allows that history. */
export type Narrow = Record<string, [Rule, Case, Case]>;
export type CommitForm = Extract<Request, { kind: 'commit' }>['form'];
type Plain =
  'released' | 'lost' | 'killed' | 'leaving' | 'left' | 'not committed' | 'claim refused' | 'registration';

export const event = (atMs: number, member: string, type: Plain): Entry =>
  type === 'released' || type === 'lost'
    ? { atMs, member, type, partitions: [partition] }
    : { atMs, member, type };
export const started = (member: string, more: Partial<EntryOf<'started'>>): Entry => ({
  atMs: -1,
  member,
  type: 'started',
  order: 'partition',
  concurrency: 1,
  isCooperative: false,
  loop: 'for await',
  topics: ['a'],
  latency: { frameMs: 0, writeMs: 0 },
  marks: false,
  fillMs: 0,
  decodeMs: 0,
  hasLittleMemory: false,
  hasListener: false,
  ...more,
});
export const attempt = (atMs: number, member: string): Entry => ({
  atMs,
  member,
  type: 'attempt',
  trigger: 'members-changed',
});
export const assigned = (
  atMs: number,
  member: string,
  position = member === 'A' ? 0 : 2,
  thread = `${member}-0`,
): EntryOf<'assigned'> => ({
  atMs,
  member,
  type: 'assigned',
  partitions: [{ partition, position, thread }],
  side: 'zookeeper',
});
export const join = (
  sentMs: number,
  member: string,
  owned: string[],
  isAbandoned = false,
): EntryOf<'join request'> => ({
  atMs: sentMs + 1,
  member,
  type: 'join request',
  owned,
  sentMs,
  arrivedMs: sentMs,
  isAbandoned,
  isRefused: false,
});
export const assignment = (atMs: number, member: string, partitions: string[]): Entry => ({
  atMs,
  member,
  type: 'assignment',
  partitions,
});
export const heartbeat = (sentMs: number, member: string, owned: string[], epoch = 1): Entry => ({
  atMs: sentMs + 1,
  member,
  type: 'heartbeat',
  owned,
  epoch,
  sentMs,
});
export const node = (atMs: number, member: string, change: 'created' | 'deleted'): Entry => ({
  atMs,
  member,
  type: 'owner node',
  partition,
  change,
});

/** Odd and even offsets have different keys. */
export const read = (atMs: number, member: string, offset: number, doneMs = atMs + 1): Entry[] => [
  { atMs, member, type: 'delivered', partition, offset, key: `k${offset % 2}`, value: `v${offset}` },
  { atMs: doneMs, member, type: 'processed', partition, offset, deliveredMs: atMs },
];

export const commit = (
  sentMs: number,
  member: string,
  offset: number,
  more: Partial<EntryOf<'commit'>> = {},
): Entry => ({
  type: 'commit',
  member,
  partition,
  offset,
  store: 'zookeeper',
  outcome: 'stored',
  isAbandoned: false,
  sentMs,
  arrivedMs: sentMs + 1,
  atMs: sentMs + 2,
  ...more,
});

export const fault = (atMs: number, toMs: number, action: Action): Entry[] => [
  { atMs, type: 'fault', id: atMs, fault: { ...action, startMs: atMs, forMs: toMs - atMs } },
  { atMs: toMs, type: 'fault over', id: atMs },
];

export const survey = (atMs: number, owners = ['B'], more: Partial<Survey> = {}): Entry => ({
  atMs,
  type: 'survey',
  live: ['A', 'B'],
  registered: ['B', 'A'],
  partitions: [{ partition, probe: 3, owners }],
  ...more,
});

/** A reads two messages and hands the partition over to B, which reads two more. Each case replaces or adds lines. */
export const CORRECT: Lines = {
  assignedA: assigned(0, 'A'),
  first: read(100, 'A', 0),
  earlyCommit: commit(150, 'A', 1),
  second: read(200, 'A', 1),
  drained: { atMs: 910, member: 'A', type: 'drained', sinceMs: 900 },
  lastCommit: commit(920, 'A', 2),
  endOfA: event(930, 'A', 'released'),
  assignedB: assigned(1000, 'B'),
  third: read(1100, 'B', 2),
  healed: { atMs: 2000, type: 'healed' },
  probe: read(13_000, 'B', 3),
  survey: survey(14_000),
  leaving: event(20_000, 'B', 'leaving'),
  finalCommit: commit(20_010, 'B', 4),
  endOfB: event(20_050, 'B', 'released'),
  left: event(20_100, 'B', 'left'),
};

export const REPEATED: Lines = { lastCommit: [], again: read(1050, 'B', 1) };
export const FAILED: Entry[] = [
  ...read(200, 'A', 1).slice(0, 1),
  { atMs: 850, member: 'A', type: 'work failed', partition, offset: 1, deliveredMs: 200 },
];
export const CUT_OFF = fault(800, 950, { kind: 'break', member: 'A', target: 'all', share: 1 });
export const COMMIT_AFTER_LOSS: Lines = {
  CUT_OFF,
  endOfA: event(930, 'A', 'lost'),
  lastCommit: commit(980, 'A', 2, { isConditional: true }),
};
export const LOST: Lines = { endOfA: event(930, 'A', 'lost') };
export const stalled = (of: Stall['of'], member = 'A', atMs = 900): Lines => ({
  stalled: { atMs, member, type: 'stalled', of, sinceMs: atMs - 4000 },
});
export const BROKER_RESTART = fault(300, 950, { kind: 'restart broker', broker: 1 });
export const CREATED: Entry = { atMs: -200, type: 'creating', partitions: [partition] };
export const STREAM_OF_A = { member: 'A', scope: { thread: 'A-0', topic: 'a' } };
export const COORDINATED = { ...IN_KAFKA, membership: 'coordinator' } as const;
export const COOPERATIVE: Lines = {
  started: ['A', 'B'].map((member) => started(member, { isCooperative: true })),
};
export const OUTDATED: Lines = {
  ...REPEATED,
  refused: [join(-5, 'A', []), { atMs: 925, member: 'A', type: 'outdated' }],
  endOfA: event(930, 'A', 'lost'),
};
export const DISAPPEARED: EntryOf<'owner node disappeared'> = {
  atMs: 950,
  type: 'owner node disappeared',
  member: 'A',
  partition,
};
/** The log loses what A has read from this offset on. By default, B then reads the messages that replace it. */
export const rewritten = (cause: 'election' | 'recreation', endOffset: number, atMs = 950): Lines => {
  const replaced = [0, 1].slice(endOffset);
  return {
    old: replaced.map((offset) => ({ atMs: 0, type: 'produced', partition, offset, value: `v${offset}` })),
    rewrite: { atMs, type: 'rewritten', partition, endOffset, cause },
    refill: replaced.map((offset) => ({ atMs, type: 'produced', partition, offset, value: `new${offset}` })),
    anew: replaced.flatMap((offset) =>
      read(1050 + 2 * offset, 'B', offset).map((one) => ({ ...one, value: `new${offset}` })),
    ),
  };
};
export const TRUNCATED = rewritten('election', 1);
/** A, a classic member, delivers a message of the recreated topic that B has got already. */
export const UNCONVERTED: Lines = {
  ...rewritten('recreation', 0),
  join: join(-5, 'A', []),
  zombie: read(1200, 'A', 0).map((one) => ({ ...one, value: 'new0' })),
  endOfA: event(1300, 'A', 'released'),
};
export const MIXED = { ...COORDINATED, kafka: '4', hasConsumerProtocol: true } as const;
/** B commits offset 2 of the new topic. A, whose last commit in the old one was 2 as well, starts over. */
export const EQUAL_OFFSETS: Lines = {
  ...rewritten('recreation', 0),
  third: [],
  handover: [commit(3100, 'B', 2), event(3110, 'B', 'released'), assigned(3200, 'A', -1)],
  again: [0, 1].flatMap((offset) =>
    read(3210 + 2 * offset, 'A', offset).map((one) => ({ ...one, value: `new${offset}` })),
  ),
  back: [...read(3220, 'A', 2), commit(3230, 'A', 3), event(3240, 'A', 'released'), assigned(3300, 'B', 3)],
};

export const MIGRATING = { membership: 'migrating' } as const;
export const phase = (atMs: number, name: MigrationPhase, members = ['A', 'B']): Entry[] =>
  members.map((member) => ({ atMs, member, type: 'phase', phase: name }));
export const command = (atMs: number, toMs: number, kind: CommandPlan['kind'], isKilled = false): Entry[] => {
  const member = `c${atMs}`;
  return [
    ...fault(atMs, toMs, {
      kind,
      member,
      isKilled,
      seed: 0,
      waitMs: null,
      latency: { frameMs: 0, writeMs: 0 },
    }),
    ...(isKilled ? [] : [{ atMs: toMs, member, type: 'command done' } as const]),
  ];
};
export const surveyIn = (name: MigrationPhase, onOtherSide: string[] = []): Entry =>
  survey(14_000, ['B'], { migration: { phase: name, goal: 'coordinator', onOtherSide } });
export const NOT_SWITCHED: Lines = {
  state: {
    atMs: -10,
    member: 'A',
    type: 'state written',
    phase: 'zookeeper',
    goal: 'zookeeper',
    calledOff: null,
  },
  phases: phase(-10, 'zookeeper'),
  survey: survey(14_000, ['B'], { migration: { phase: 'zookeeper', goal: 'zookeeper', onOtherSide: [] } }),
};
/** C still believes in the phase `joining`, and its join keeps A from committing. */
export const MISSED_RETURN: Lines = {
  ...REPEATED,
  ...NOT_SWITCHED,
  phases: [...phase(-10, 'zookeeper'), ...phase(-20, 'joining', ['C'])],
  stall: fault(0, 800, { kind: 'stall', member: 'C' }),
  join: join(810, 'C', []),
  failed: event(925, 'A', 'not committed'),
};
/** C has sent its join before the group was back in ZooKeeper. */
export const LATE_JOIN: Lines = {
  ...MISSED_RETURN,
  stall: fault(-20, 800, { kind: 'slow', member: 'C', target: 'brokers', delayMs: 1000 }),
  join: { ...join(810, 'C', [], true), sentMs: -15 },
};
export const WITH_PHASE = { ...IN_KAFKA, hasPhase: true };
/** The partition goes from A in ZooKeeper to B at the coordinator. A is the migration controller. */
export const SWITCHED: Lines = {
  command: command(300, 400, 'switch'),
  phases: [...phase(-10, 'zookeeper'), ...phase(890, 'switching'), ...phase(960, 'coordinator')],
  assignment: assignment(800, 'B', [partition]),
  copy: commit(940, 'A', 2, IN_KAFKA),
  phaseCommit: commit(970, 'B', 2, WITH_PHASE),
  assignedB: { ...assigned(1000, 'B'), side: 'coordinator' },
  refresh: commit(5000, 'A', 2),
  survey: surveyIn('coordinator'),
  finalCommit: commit(20_010, 'B', 4, WITH_PHASE),
};
export const call = (
  atMs: number,
  endMs: number,
  request: Request,
  origin: Origin = { place: 'timer' },
  end = {},
): Entry[] => [
  { atMs, member: 'A', type: 'call', id: atMs, origin, request },
  { atMs: endMs, member: 'A', type: 'call ended', id: atMs, error: null, ...end },
];
export const seek = (atMs: number, goal: SeekGoal, position?: number): Entry[] =>
  call(atMs, atMs + 1, { kind: 'seek', partition, goal }, { place: 'timer' }, { position });
export const commitCall = (atMs: number, position: number, form: CommitForm = 'stream'): Entry[] =>
  call(atMs, atMs + 5, {
    kind: 'commit',
    form,
    stream: STREAM_OF_A.scope,
    positions: { [partition]: position },
  });
export const pause = (atMs: number, toMs: number, scope: Scope, member = 'A'): Entry[] => [
  { atMs, member, type: 'pause', scope },
  { atMs: toMs, member, type: 'resume', scope },
];
export const produced = (atMs: number, ...offsets: number[]): Entry[] =>
  offsets.map((offset) => ({ atMs, type: 'produced', partition, offset, value: `v${offset}` }));

/** A goes back by one message just before the handover, and B starts there. */
export const SOUGHT: Lines = {
  seek: seek(800, { offset: 1 }),
  lastCommit: commit(920, 'A', 1),
  assignedB: assigned(1000, 'B', 1),
  again: read(1050, 'B', 1),
};
export const MANUAL = { commits: 'manual' } as const;
/** Only the application commits. */
export const BY_HAND: Lines = { ...REPEATED, call: commitCall(149, 1), finalCommit: [] };
export const expired = (atMs: number, offset = 4): Lines => ({
  expired: { atMs, type: 'offset expired', partition, offset },
});
export const threw = (atMs: number, method: keyof ConsumerRebalanceListener): Lines => ({
  threw: { atMs, member: 'B', type: 'listener threw', method },
});

export const SEEK: Request = { kind: 'seek', partition, goal: { offset: 1 } };
export const COMMIT = { kind: 'commit', positions: { [partition]: 1 }, form: 'connector' } as const;
export const rejected = (atMs: number, request: Request, code: string, origin?: Origin): Entry[] =>
  call(atMs, atMs + 1, request, origin, { error: `${code}: why` });
export function historyOf(changes: Lines, rules: Partial<Rules> = {}): History {
  const entries = Object.values({ ...CORRECT, ...changes })
    .flat()
    .map((one): Entry =>
      one.type === 'assigned' && rules.membership === 'coordinator' ? { ...one, side: 'coordinator' } : one,
    );
  return new History(entries, { ...RULES, ...rules });
}

export function brokenRules(...changes: Case): Rule[] {
  return checkHistory(historyOf(...changes)).map(({ rule }) => rule);
}

/** A loses the partition, commits through its lost session, and gets the partition back at the second message. */
export const BACK_AFTER_LOSS: Lines = {
  ...COMMIT_AFTER_LOSS,
  lastCommit: commit(950, 'A', 2, { isConditional: true }),
  back: [assigned(970, 'A', 1), ...read(975, 'A', 1), event(990, 'A', 'released')],
};
/** B commits the new topic's first messages. A gets the partition there, and starts over. */
export const startsOver = (startedMs: number): Lines => ({
  ...EQUAL_OFFSETS,
  started: started('A', { atMs: startedMs }),
  handover: [commit(3100, 'B', 2), event(3110, 'B', 'released'), assigned(3200, 'A', 2)],
  reset: { atMs: 3205, member: 'A', type: 'reset', partition, from: null, to: 0 },
});
export const leftAt = (atMs: number, offset: number, leftMs: number): Entry[] => [
  ...read(atMs, 'A', offset).slice(0, 1),
  { atMs: leftMs, member: 'A', type: 'left at', partition, offset, deliveredMs: atMs },
];
/** A leaves its loop at the second message. */
export const LEFT: Lines = { started: started('A', {}), second: leftAt(200, 1, 300) };
export const LEFT_AND_REPEATED: Lines = { ...LEFT, again: read(400, 'A', 1) };
/** A's next loop starts at the third message. */
export const LEFT_BEHIND: Lines = {
  ...LEFT,
  third: read(400, 'A', 2),
  lastCommit: commit(920, 'A', 3),
  assignedB: assigned(1000, 'B', 3),
};
/** A gets the partition straight back, and its listener seeks in the same instant. */
export const seekAtReturn = (offset: number, error: string | null = null): Lines => ({
  away: [event(320, 'A', 'released'), assigned(330, 'A', 2)],
  seek: call(
    330,
    330,
    { kind: 'seek', partition, goal: { offset } },
    { place: 'listener', sinceMs: 330 },
    { error },
  ),
});
/** A lists `offset` in a commit after it has left its loop. The next loop starts before that resolves, and is left too. */
export const leftAgainDuringCommit = (offset: number, endMs: number, error: string | null = null): Lines => ({
  ...LEFT_BEHIND,
  call: call(305, endMs, { kind: 'commit', form: 'listed', positions: { [partition]: offset } }, undefined, {
    error,
  }),
  early: commit(306, 'A', offset, { atMs: endMs }),
  again: leftAt(310, 1, 350),
});
export const STOPPED_FOR_DRAIN: Lines = {
  started: started('A', { loop: 'forEachBatch' }),
  second: leftAt(200, 1, 905),
};
export const silenceOf = (member: string, target: Target): Action => ({
  kind: 'silence',
  member,
  target,
  directions: ['requests', 'responses'],
  sparesNew: false,
});
export const TEN_SECONDS = { sessionMs: 10_000 };
