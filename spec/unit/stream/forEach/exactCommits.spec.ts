import { brokerWith } from '../../fetch/support/consumption';
import { MemberUnderTest } from '../../fetch/support/MemberUnderTest';
import { clusterOf } from '../../fetch/support/parts';

it.each([
  ['returns early', true, 1],
  ['marks its batch with autoMark: false', false, 0],
])(
  'a commit in the middle of a batch causes a warning only if the rest is marked automatically: the handler %s',
  async (_, autoMark, warningCount) => {
    await using broker = await brokerWith(5);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    await member.stream.forEachBatch(
      async ({ messages }, { markProcessed }) => {
        await member.controls.commitExactly([{ ...member.at(0), nextOffset: 2 }]);
        if (!autoMark) messages.forEach(markProcessed);
      },
      { autoMark, until: 'end' },
    );
    await member.release();
    expect(member.store.stored.get('orders/0')).toBe(5);
    expect(member.warnings).toEqual(
      Array(warningCount).fill(expect.stringContaining('passes offset 2 of orders/0')),
    );
  },
);
