/** Histories of a member that reads with `forEachWindow`. They have a correct history of their own. */
import {
  History,
  type Entry,
  type EntryOf,
  type Request,
  type Rules,
  type WindowStep,
} from '../../tools/schedules/check/History';
import type { Rule } from '../../tools/schedules/check/Violation';
import { DEFAULT_GROUP } from '../../tools/schedules/plan/Schedule';
import { commit as commitOf, MANUAL, started as startedOf, type Case, type Lines } from './support';

const [member, partition, thread] = ['A', 'a/0', 'A-0'];
const RULES: Rules = { ...DEFAULT_GROUP, drainMs: 3000, kafka: '3.9', slackMs: 0 };
const HOUR_MS = 3_600_000;

const started = (more: Partial<EntryOf<'started'>> = {}): Entry =>
  startedOf(member, { loop: 'forEachWindow', ...more });
const assigned = (atMs: number, position: number, more = { partition, thread }): EntryOf<'assigned'> => ({
  atMs,
  member,
  type: 'assigned',
  partitions: [{ ...more, position }],
  side: 'zookeeper',
});
const opened = (atMs: number, window: number, dueMs: number, hasUntil = false): Entry => ({
  atMs,
  member,
  type: 'window opened',
  window,
  thread,
  dueMs,
  hasUntil,
});
const step = (atMs: number, name: WindowStep, window = 1): Entry => ({
  atMs,
  member,
  type: 'window',
  window,
  step: name,
});
/** The reader takes a message, and asks for more 10 ms later. */
const batch = (atMs: number, offset: number, window = 1): Entry[] => [
  { atMs, member, type: 'delivered', partition, offset, key: '', value: `v${offset}`, window },
  step(atMs + 10, 'asked', window),
];
/** The call resolves. Its messages were delivered at these times, in the order of their offsets. */
const done = (atMs: number, deliveredMs = [100, 200], window = 1): Entry[] => [
  ...deliveredMs.map((ms, offset): Entry => ({
    atMs,
    member,
    type: 'processed',
    partition,
    offset,
    deliveredMs: ms,
  })),
  step(atMs, 'done', window),
];
export const commit = (sentMs: number, offset: number): Entry => commitOf(sentMs, member, offset);
const call = (atMs: number, request: Request, error: string | null = null): Entry[] => [
  { atMs, member, type: 'call', id: atMs, origin: { place: 'timer' }, request },
  { atMs: atMs + 5, member, type: 'call ended', id: atMs, error },
];
const positions = { [partition]: 2 };
export const commitOfConnector = (atMs: number, position = 2): Entry[] =>
  call(atMs, { kind: 'commit', form: 'connector', positions: { [partition]: position } });
const commitOfStream = (atMs: number): Entry[] =>
  call(atMs, { kind: 'commit', form: 'stream', stream: { thread, topic: 'a' }, positions });
export const seek = (atMs: number, error: string | null): Entry[] =>
  call(atMs, { kind: 'seek', partition, goal: { offset: 2 } }, error);
export const attempt = (atMs: number): Entry => ({
  atMs,
  member,
  type: 'attempt',
  trigger: 'members-changed',
});
const release = (sinceMs: number, atMs: number): Entry[] => [
  { atMs, member, type: 'drained', sinceMs },
  { atMs: atMs + 10, member, type: 'released', partitions: [partition] },
];
const stall = (atMs: number, toMs: number): Entry[] => [
  { atMs, type: 'fault', id: 0, fault: { kind: 'stall', member, startMs: atMs, forMs: toMs - atMs } },
  { atMs: toMs, type: 'fault over', id: 0 },
];

/** A window gets two messages, and ends with its period. Each case replaces or adds lines. */
const CORRECT: Lines = {
  started: started(),
  created: { atMs: -100, type: 'creating', partitions: [partition] },
  produced: [0, 1].map((offset) => ({ atMs: 90, type: 'produced', partition, offset, value: `v${offset}` })),
  assigned: assigned(0, 0),
  start: commit(10, 0),
  opened: opened(100, 1, 1000),
  first: batch(100, 0),
  second: batch(200, 1),
  read: step(1000, 'read'),
  closed: done(1100),
  stored: commit(1101, 2),
  healed: { atMs: 2000, type: 'healed' },
  survey: {
    atMs: 14_000,
    type: 'survey',
    live: [member],
    registered: [member],
    partitions: [{ partition, probe: 1, owners: [member] }],
  },
};

/** A second window gets both messages again. */
const again = (atMs: number): Lines => ({
  again: [opened(atMs, 2, 10_000), ...batch(atMs, 0, 2), ...batch(atMs + 20, 1, 2)],
  secondEnd: [step(10_000, 'read', 2), ...done(10_100, [atMs, atMs + 20], 2)],
  stored: commit(10_101, 2),
});
const failed = (againMs = 1200): Lines => ({
  closed: [step(1100, 'failed'), step(1150, 'loop restarted')],
  ...again(againMs),
});
/** A rebalance ends the window at 500, and interrupts its call. The partition comes back while that is still running. */
export const interrupted = (atMs: number): Lines => ({
  read: step(500, 'read'),
  closed: [step(atMs, 'interrupted'), step(5000, 'failed')],
  rebalance: [attempt(499), ...release(500, atMs), assigned(4000, 2)],
  ...again(5100),
});
export const EARLY: Lines = { opened: opened(100, 1, HOUR_MS) };
const OTHER = { partition: 'b/0', thread };
const reset = (atMs: number, from: number | null): Entry => ({
  atMs,
  member,
  type: 'reset',
  partition: 'b/0',
  from,
  to: 0,
});
/** The call ends during a drain, which then waits for another stream. */
const doneInDrain = (sinceMs: number): Lines => ({
  rebalance: [attempt(sinceMs), ...release(sinceMs, 3500), assigned(4000, 2)],
  stored: commit(3501, 2),
});
/** The member gives up on a JoinGroup after the rebalance timeout. It gets the partition back, and commits then. */
const lostInRebalance = (atMs: number): Required<Case> => [
  {
    assigned: { ...assigned(0, 0), side: 'coordinator' },
    join: {
      atMs: 3500,
      member,
      type: 'join request',
      owned: [partition],
      sentMs: 1,
      arrivedMs: 1,
      isAbandoned: true,
      isRefused: false,
    },
    lost: [{ atMs, member, type: 'lost', partitions: [partition] }, assigned(4000, 2)],
    stored: commit(4001, 2),
  },
  { membership: 'coordinator', kafka: '0.9' },
];

export function historyOf(changes: Lines, rules: Partial<Rules> = {}): History {
  return new History(Object.values({ ...CORRECT, ...changes }).flat(), { ...RULES, ...rules });
}

/** For each kind of history: the rule, a history that the checker accepts, and a near miss that breaks the rule. */
export const PAIRS: Record<string, [Rule, Case, Case]> = {
  'a commit once the call has resolved': [
    'only processed messages are committed',
    [{}],
    [{ early: commit(1099, 1) }],
  ],
  'a commit once a failed window has been repeated': [
    'only processed messages are committed',
    [failed()],
    [{ ...failed(), early: commit(1101, 2) }],
  ],
  'a commit once an interrupted window has been repeated': [
    'only processed messages are committed',
    [interrupted(3500)],
    [{ ...interrupted(3500), early: commit(5001, 2) }],
  ],
  'a commit by the stream after the last batch': [
    'only processed messages are committed',
    [{ call: [...commitOfStream(1010), commit(1011, 2)] }],
    [{ call: [...commitOfStream(990), commit(991, 2)] }],
  ],
  'the same if the window has had one reader': [
    'only processed messages are committed',
    [{ closed: step(1100, 'failed'), stored: [...commitOfStream(1010), commit(1011, 2)] }],
    [{ ...failed(), twice: step(1005, 'read again'), call: [...commitOfStream(1010), commit(1011, 2)] }],
  ],
  'the same if the call was not interrupted': [
    'only processed messages are committed',
    [{ ...interrupted(3500), call: commitOfStream(4500) }],
    [{ ...interrupted(3500), call: [...commitOfStream(4500), commit(4501, 2)] }],
  ],
  'a commit by the connector that leaves the window out': [
    'only processed messages are committed',
    [{ start: [], call: [...commitOfConnector(1010), commit(1011, 0)] }, MANUAL],
    [{ start: [], call: [...commitOfConnector(1010), commit(1011, 2)] }, MANUAL],
  ],
  'a commit that stays before the window after a seek': [
    'only processed messages are committed',
    [{ call: seek(500, 'STREAM_BUSY: why') }],
    [{ call: [...seek(500, null), commit(510, 2)] }],
  ],
  'a failed window that comes again': [
    'nothing is lost',
    [failed()],
    [{ closed: step(1100, 'failed'), stored: [] }],
  ],
  'a second window with the same messages, if the first has failed': [
    'nothing is repeated',
    [failed()],
    [{ ...again(1200), once: commit(1101, 2) }],
  ],
  'a window that is committed at once': ['late commits follow', [{}], [{ stored: commit(3101, 2) }]],
  'a window that is not committed, if nobody has asked': [
    'late commits follow',
    [{ start: [], stored: [] }, MANUAL],
    [{ start: [], stored: [], call: commitOfConnector(500) }, MANUAL],
  ],
  'the same if a commit in the instant of its opening came before its first batch': [
    'late commits follow',
    [
      { start: [], stored: [], assigned: [assigned(0, 0), ...commitOfConnector(100, 0), commit(101, 0)] },
      MANUAL,
    ],
    [
      { start: [], stored: [], assigned: [assigned(0, 0), ...commitOfConnector(100, 1), commit(101, 0)] },
      MANUAL,
    ],
  ],
  'a window that waits for the last commit, if its partition was stopped': [
    'late commits follow',
    [doneInDrain(1099)],
    [doneInDrain(1101)],
  ],
  'the same if nobody has asked for a commit': [
    'late commits follow',
    [doneInDrain(1099)],
    [{ ...doneInDrain(1099), call: commitOfConnector(500) }],
  ],
  'a window that is not committed, if a rebalance times out before the commit is due': [
    'late commits follow',
    lostInRebalance(3100),
    lostInRebalance(3101),
  ],
  'the same if the loss has such a reason': [
    'late commits follow',
    lostInRebalance(3100),
    [{ ...lostInRebalance(3100)[0], join: [] }, lostInRebalance(3100)[1]],
  ],
  'a refused seek until the call has ended': [
    'calls succeed',
    [{ call: seek(1090, 'STREAM_BUSY: why') }],
    [{ call: seek(1101, 'STREAM_BUSY: why') }],
  ],
  'a seek after the call has ended': [
    'windows are all or nothing',
    [{ call: seek(1110, null) }],
    [{ call: seek(1090, null) }],
  ],
  'an interruption at the drain timeout': [
    'windows are all or nothing',
    [interrupted(3500)],
    [interrupted(3490)],
  ],
  'a release during the call, if that was interrupted': [
    'windows are all or nothing',
    [interrupted(3500)],
    [{ ...interrupted(3500), closed: step(5000, 'failed') }],
  ],
  'a loop that rejects after a failure': [
    'windows are all or nothing',
    [failed()],
    [{ ...failed(), flaw: { atMs: 1200, member, type: 'window flaw', window: 1, text: 'why' } }],
  ],
  'an end within 2 ms after the period': [
    'windows end in time',
    [{ read: step(1002, 'read') }],
    [{ read: step(1003, 'read') }],
  ],
  'an end within 2 ms before it': [
    'windows end in time',
    [{ read: step(998, 'read') }],
    [{ read: step(997, 'read') }],
  ],
  'a late end, if the process was suspended until then': [
    'windows end in time',
    [{ read: step(1050, 'read'), stall: stall(900, 1050) }],
    [{ read: step(1050, 'read'), stall: stall(900, 1040) }],
  ],
  'a batch before end()': [
    'windows end in time',
    [{ ending: step(205, 'ending'), read: step(210, 'read') }],
    [{ ending: step(105, 'ending'), read: step(210, 'read') }],
  ],
  'an end as soon as a rebalance stops the partition': [
    'windows end in time',
    [interrupted(3500)],
    [{ ...interrupted(3500), read: step(1000, 'read') }],
  ],
  'an early end of a loop with until': [
    'windows end in time',
    [{ opened: opened(100, 1, HOUR_MS, true) }],
    [EARLY],
  ],
  'an early end after a reset in the same stream': [
    'windows end in time',
    [{ ...EARLY, other: [assigned(5, 0, OTHER), reset(999, 5)] }],
    [{ ...EARLY, other: [assigned(5, 0, { ...OTHER, thread: 'A-1' }), reset(999, 5)] }],
  ],
  'the same if the partition had a position': [
    'windows end in time',
    [{ ...EARLY, other: [assigned(5, 0, OTHER), reset(999, 5)] }],
    [{ ...EARLY, other: [assigned(5, 0, OTHER), reset(999, null)] }],
  ],
  'an early end after a truncation': [
    'windows end in time',
    [{ ...EARLY, cut: { atMs: 999, type: 'rewritten', partition, endOffset: 2, cause: 'election' } }],
    [{ ...EARLY, cut: { atMs: 1001, type: 'rewritten', partition, endOffset: 2, cause: 'election' } }],
  ],
  'an early end before an error that follows the call at once': [
    'windows end in time',
    [{ ...EARLY, error: { atMs: 1100, member, type: 'loop rejected' } }],
    [{ ...EARLY, error: { atMs: 1101, member, type: 'loop rejected' } }],
  ],
  'a wait of 2 s for the messages of a failed window': [
    'what stays goes on',
    [{ started: started({ isCooperative: true }), ...failed(3400) }],
    [{ started: started({ isCooperative: true }), ...failed(3410) }],
  ],
  'a short wait for a batch in an open window': [
    'what stays goes on',
    [{ started: started({ isCooperative: true }), second: batch(410, 1), closed: done(1100, [100, 410]) }],
    [{ started: started({ isCooperative: true }), second: batch(450, 1), closed: done(1100, [100, 450]) }],
  ],
  'a batch of a failed window before a pause': [
    'pauses hold',
    [failed()],
    [
      {
        ...failed(),
        pause: [
          { atMs: 150, member, type: 'pause', scope: { partition } },
          { atMs: 250, member, type: 'resume', scope: { partition } },
        ],
      },
    ],
  ],
};
