/** Histories about who may commit, and which offsets. */
import type { Entry } from '../../tools/schedules/check/History';
import {
  assigned,
  assignment,
  commit,
  COMMIT_AFTER_LOSS,
  commitCall,
  DISAPPEARED,
  event,
  FAILED,
  IN_KAFKA,
  LEFT_AND_REPEATED,
  WITH_PHASE,
  MIGRATING,
  node,
  NOT_SWITCHED,
  partition,
  phase,
  read,
  rejected,
  SOUGHT,
  started,
  startsOver,
  STOPPED_FOR_DRAIN,
  STREAM_OF_A,
  SWITCHED,
  type Cases,
  type CommitForm,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const MARKER: Entry = { atMs: 12_500, type: 'gap', kind: 'marker', partition, offset: 4, size: 1 };
/**
 * B releases the partition for a return that is called off, commits its phase metadata, and starts it again with its
 * old assignment.
 */
const RESUMED: Lines = {
  ...SWITCHED,
  turn: [...phase(1200, 'returning', ['B']), ...phase(1250, 'coordinator', ['B'])],
  away: [commit(1260, 'B', 3, WITH_PHASE), event(1300, 'B', 'released')],
  phaseAgain: commit(1350, 'B', 3, WITH_PHASE),
  back: { ...assigned(1400, 'B', 3), side: 'coordinator' },
};
/** A calls `commitOffsets()` during the second message, in the instant in which it loses the partition. */
const commitAtLoss = (form: CommitForm, order: 'before' | 'after'): Lines => {
  const positions = order === 'before' ? { [partition]: 2 } : {};
  const request = { kind: 'commit', form, stream: STREAM_OF_A.scope, positions } as const;
  const failed = rejected(930, request, 'COMMIT_FAILED');
  const lost = event(930, 'A', 'lost');
  return {
    ...COMMIT_AFTER_LOSS,
    started: started('A', {}),
    second: read(200, 'A', 1, 940),
    endOfA: order === 'before' ? [...failed, lost] : [lost, ...failed],
  };
};

export const WRONG = {
  'only owners commit': {
    'a copy in a phase that has none': [{ ...SWITCHED, copy: commit(980, 'A', 2, IN_KAFKA) }, MIGRATING],
    'phase metadata without an assignment': [{ ...SWITCHED, assignment: [] }, MIGRATING],
    'a commit after the release': [{ lastCommit: commit(950, 'A', 2) }],
    'a commit after the deletion of the owner node': [{ deleted: node(915, 'A', 'deleted') }],
    'a commit long after the schedule has deleted the owner node': [
      { disappeared: { ...DISAPPEARED, member: 'B', atMs: 15_000 } },
    ],
    'an unconditional commit after a loss': [{ ...COMMIT_AFTER_LOSS, lastCommit: commit(980, 'A', 2) }],
    'a commit after a loss, when the next owner has started': [
      { ...COMMIT_AFTER_LOSS, lastCommit: commit(1050, 'A', 2, { isConditional: true }) },
    ],
    'a commit before the claim': [{ early: commit(950, 'B', 2) }],
  },
  'only processed messages are committed': {
    'a commit of a batch that has stopped for the drain': [
      { ...STOPPED_FOR_DRAIN, again: read(1050, 'B', 1) },
    ],
    'a commit of the connector that stores the message in progress': [
      {
        started: started('A', {}),
        second: read(200, 'A', 1, 300),
        call: commitCall(250, 2, 'connector'),
        early: commit(251, 'A', 2),
      },
    ],
    'a commit of the connector that stores the message at which a loop was left': [
      { ...LEFT_AND_REPEATED, call: commitCall(350, 2, 'connector'), early: commit(351, 'A', 2) },
    ],
    'a commit past the message after a transaction marker': [{ MARKER, finalCommit: commit(20_010, 'B', 6) }],
    'a commit past work that has failed': [{ second: FAILED, again: read(1050, 'B', 1) }],
    'a copy of an offset that nobody has reached': [
      { ...SWITCHED, refresh: commit(5000, 'A', 9) },
      MIGRATING,
    ],
    'a commit of work that has ended after the loss': [
      { ...COMMIT_AFTER_LOSS, second: read(200, 'A', 1, 960) },
    ],
    'a commit of work that has ended after the loss, in the same turn': [
      { ...COMMIT_AFTER_LOSS, second: [], afterLoss: read(200, 'A', 1, 930) },
    ],
    'a commit of an undelivered message': [{ earlyCommit: commit(150, 'A', 2) }],
    'a commit of an unfinished message': [{ first: read(100, 'A', 0, 180) }],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a last commit past a transaction marker': [{ MARKER, finalCommit: commit(20_010, 'B', 5) }],
  'a last commit before a transaction marker': [{ MARKER }],
  'a commit from a loop body that includes its message': [
    { started: started('A', {}), first: read(100, 'A', 0, 180), call: commitCall(149, 1) },
  ],
  'a commit through a lost session': [COMMIT_AFTER_LOSS],
  'a commit through the lost session of a migrating member': [
    { ...NOT_SWITCHED, ...COMMIT_AFTER_LOSS },
    MIGRATING,
  ],
  'a commit of work that has ended before the loss, in the same turn': [
    { ...COMMIT_AFTER_LOSS, second: read(200, 'A', 1, 930) },
  ],
  'a refresh at the release of a claim that has not started': [
    { refresh: [commit(950, 'C', 2), event(960, 'C', 'released')] },
  ],
  'a switch, with its copies and phase metadata': [SWITCHED, MIGRATING],
};

export const NARROW: Narrow = {
  'phase metadata between a release and a new start without a rebalance, if a return was called off': [
    'only owners commit',
    [{ ...RESUMED, turn: phase(1200, 'returning', ['B']) }, MIGRATING],
    [RESUMED],
  ],
  'the same if the member has not needed a new assignment for that start': [
    'only owners commit',
    [{ ...RESUMED, rejoined: assignment(1380, 'B', [partition]) }, MIGRATING],
    [{ rejoined: [] }],
  ],
  'the same if no other member had the partition': [
    'only owners commit',
    [{ ...RESUMED, other: [assigned(1310, 'A', 3), event(1320, 'A', 'released')] }, MIGRATING],
    [{ other: [] }],
  ],
  'commits in a recreated topic that a member notices late, if their messages were processed': [
    'only processed messages are committed',
    [{ ...startsOver(-1), finalCommit: commit(20_010, 'B', 5) }],
    [{ finalCommit: commit(20_010, 'B', 4) }],
  ],
  'a commit of an unfinished message through a lost session, if its stream had committed it before the loss':
    [
      'only processed messages are committed',
      [commitAtLoss('stream', 'after')],
      [commitAtLoss('stream', 'before')],
    ],
  'the same if that call was not one of the connector': [
    'only processed messages are committed',
    [commitAtLoss('connector', 'before')],
    [commitAtLoss('stream', 'before')],
  ],
  'a commit beyond the position after a seek back, if its messages were processed before': [
    'only processed messages are committed',
    [{ ...SOUGHT, stale: commit(801, 'A', 3) }],
    [{ stale: commit(801, 'A', 2) }],
  ],
};
