import type { NodeMemberEvent, NodeMessage } from '../support/members/NodeMember';
import { countsOf, pausesOf, type Reader } from '../tools/network/counts';

const PARTITION = { topic: 'a', partition: 0 };
const PRODUCED = [0, 1, 2].map((offset) => ({ ...PARTITION, offset, value: null }));
const CLEAN = { lost: 0, repeated: 0, unexplained: 0, twoReaders: 0, wrong: 0, lostSessions: 0 };

/** A member for each timeline. Each character is a second: an offset, "r" for a release, or "x" for a lost session. */
function membersOf(...timelines: string[]): Reader[] {
  return timelines.map((timeline) => {
    const messages: NodeMessage[] = [];
    const events: NodeMemberEvent[] = [];
    for (const [at, step] of timeline.split('').entries()) {
      const when = { at, readMs: 0, timeMs: at * 1000 };
      const payload = { partitions: [PARTITION] };
      if (step === 'r') events.push({ ...when, event: 'partitions:released', payload });
      else if (step === 'x') {
        events.push({ ...when, event: 'session:lost', payload: { sessionId: '', error: null } });
        events.push({ ...when, event: 'partitions:lost', payload });
      } else if (step !== ' ')
        messages.push({ ...when, ...PARTITION, threadId: '', offset: Number(step), key: null, value: null });
    }
    return { consumerId: timeline, messages, events };
  });
}

describe('the counts of the network faults', () => {
  it.each([
    ['a partition that moves and comes back', '0r  2', '  1r', {}],
    ['a skipped message', '0r', '  2', { lost: 1 }],
    ['a repeat after a release', '01r', '   12', { repeated: 1, unexplained: 1 }],
    ['repeats after a lost session', '01x   2', '   01r', { repeated: 2, lostSessions: 1 }],
    ['a second reader', '0 2', ' 1', { twoReaders: 1 }],
  ])('are right for %s', (_, first, second, counts) => {
    expect(countsOf(PRODUCED, membersOf(first, second))).toEqual({ ...CLEAN, ...counts });
  });

  it('include the pause between two owners', () => {
    expect(pausesOf(membersOf('     2', '01r'), 500)).toEqual([[500, 4000]]);
  });
});
