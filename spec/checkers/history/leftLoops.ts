/** Histories about loops that are left at a message. */
import type { Entry } from '../../tools/schedules/check/History';
import {
  assigned,
  call,
  commit,
  commitCall,
  event,
  LEFT,
  LEFT_AND_REPEATED,
  LEFT_BEHIND,
  leftAgainDuringCommit,
  leftAt,
  partition,
  read,
  REPEATED,
  seek,
  seekAtReturn,
  STOPPED_FOR_DRAIN,
  STREAM_OF_A,
  type Cases,
  type Lines,
  type Narrow,
  type Wrong,
} from './support';

const LEFT_TWICE: Lines = { ...LEFT, again: [...leftAt(310, 1, 320), ...read(400, 'A', 1)] };
const leftTwiceError = (atMs: number): Entry => ({ atMs, member: 'A', type: 'left twice', partition });

export const WRONG = {
  'left messages come again': {
    'LOOP_LEFT_TWICE after a loop was left once': [{ ...LEFT_AND_REPEATED, error: leftTwiceError(350) }],
    'LOOP_LEFT_TWICE after loops were left at different messages': [
      {
        ...LEFT_AND_REPEATED,
        first: [...leftAt(90, 0, 95), ...read(100, 'A', 0)],
        error: leftTwiceError(350),
      },
    ],
    'no error after a loop was left twice': [LEFT_TWICE],
    'that error twice': [{ ...LEFT_TWICE, errors: [leftTwiceError(350), leftTwiceError(360)] }],
  },
} satisfies Wrong;

export const ALLOWED: Cases = {
  'a new loop that gets the message at which the last was left': [LEFT_AND_REPEATED],
  'a next owner that gets it': [{ ...LEFT, ...REPEATED, assignedB: assigned(1000, 'B', 1) }],
  'a new loop that goes on after a message that its stream has committed': [
    { ...LEFT_BEHIND, call: commitCall(250, 2), early: commit(251, 'A', 2) },
  ],
  'the same if its offset was listed after the loop was left': [
    { ...LEFT_BEHIND, call: commitCall(350, 2, 'listed'), early: commit(351, 'A', 2) },
  ],
  'LOOP_LEFT_TWICE after a loop was left twice': [{ ...LEFT_TWICE, error: leftTwiceError(350) }],
  'the same if the stream has committed it between a release and a new claim': [
    {
      ...LEFT_BEHIND,
      away: [event(220, 'A', 'released'), assigned(260, 'A', 2)],
      call: call(250, 261, { kind: 'commit', form: 'stream', stream: STREAM_OF_A.scope, positions: {} }),
    },
  ],
  'a next owner that gets a batch which has stopped for the drain': [
    { ...STOPPED_FOR_DRAIN, ...REPEATED, assignedB: assigned(1000, 'B', 1) },
  ],
  'a seek past a left message, after its partition has come back with the position behind it': [
    {
      ...LEFT_BEHIND,
      away: [event(320, 'A', 'released'), assigned(330, 'A', 2)],
      seek: seek(350, { offset: 2 }),
    },
  ],
  'the same if the listener seeks in the instant in which the partition comes back': [
    { ...LEFT_BEHIND, ...seekAtReturn(2) },
  ],
};

export const NARROW: Narrow = {
  'a loop that goes on after a message that was left twice, if a commit between the two has listed it': [
    'left messages come again',
    [leftAgainDuringCommit(1, 330)],
    [leftAgainDuringCommit(2, 330)],
  ],
  'the same if that commit has succeeded': [
    'left messages come again',
    [leftAgainDuringCommit(2, 330, 'COMMIT_FAILED: why')],
    [leftAgainDuringCommit(2, 330)],
  ],
  'the same if that commit has resolved before the loop goes on': [
    'left messages come again',
    [leftAgainDuringCommit(2, 410)],
    [leftAgainDuringCommit(2, 390)],
  ],
};
