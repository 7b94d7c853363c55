import { brokerWith } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';
import { isPending } from '../stream/support/parts';

const settings = { 'rebalance.drain.timeout.ms': 20 };
const waitsInDrain = ({ stream }: MemberUnderTest): Promise<boolean> => isPending(stream.drained(() => true));

describe('a message that has outlasted a drain', () => {
  it.each(['the stream', 'its offset'])(
    'holds up no further drain if it was committed by %s',
    async (how) => {
      await using broker = await brokerWith(3);
      await using member = new MemberUnderTest(clusterOf([broker]), { settings });
      await member.claim([0]);
      const loop = member.stream.messages();
      await loop.next();
      if (how === 'the stream') await member.stream.commitOffsets();
      else await member.controls.commitExactly([{ ...member.at(0), nextOffset: 1 }]);
      expect(await waitsInDrain(member)).toBe(true);
      await member.rebalance([0]);
      expect(await waitsInDrain(member)).toBe(false);
      await member.rebalance([0]);
      expect(member.warnings).toEqual([expect.stringMatching(/at offset 0 takes longer.*already committed/)]);

      await loop.next();
      expect(await waitsInDrain(member)).toBe(true);
    },
  );

  it('holds up each further drain if it is not committed', async () => {
    await using broker = await brokerWith(3);
    await using member = new MemberUnderTest(clusterOf([broker]), { settings });
    await member.claim([0]);
    await member.stream.messages().next();
    await member.rebalance([0]);
    expect(await waitsInDrain(member)).toBe(true);
    expect(member.warnings).toEqual([expect.stringMatching(/at offset 0 takes longer.*the message again/)]);
  });
});
