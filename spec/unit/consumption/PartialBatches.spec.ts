import { withKeywords } from '../../support/keywords';
import { brokerWith } from '../fetch/support/consumption';
import { MemberUnderTest } from '../fetch/support/MemberUnderTest';
import { clusterOf } from '../fetch/support/parts';

type Work = (
  member: MemberUnderTest,
  batch: { partition: number; first: number; end: number },
) => Promise<unknown>;

const commit = (member: MemberUnderTest, partition: number, nextOffset: number): Promise<void> =>
  member.controls.commitExactly([{ ...member.at(partition), nextOffset }]);

/** Reads two partitions in batches of five, with an automatic commit at the start and the end of each. */
async function warningsOf(work: Work): Promise<string[]> {
  await using broker = await brokerWith(10, 2);
  await using member = new MemberUnderTest(clusterOf([broker]));
  const { consumption } = member;
  const commitAutomatically = (): Promise<void> =>
    consumption.automaticCommits.storeProcessed(consumption.partitions, { retryOnFailure: false });
  await member.claim([0, 1]);
  for await (const { partition, nextOffset: end } of member.stream.batches({
    maxMessages: 5,
    until: 'end',
  })) {
    await commitAutomatically();
    await work(member, { partition, first: end - 5, end });
    await commitAutomatically();
  }
  await member.release();
  return member.warnings;
}

describe('the warning about a batch that was left early', () => {
  it('is logged once when an automatic commit goes past a manual commit in the middle of a batch', async () => {
    const warnings = await warningsOf((member, { partition, first }) => commit(member, partition, first + 3));
    expect(warnings).toEqual([
      withKeywords('automatic commit passes offset 3 of orders/ … up to 5 … markProcessed'),
    ]);
  });

  it.each<[string, Work]>([
    ['an exact commit of its end', (member, { partition, end }) => commit(member, partition, end)],
    ['a commit of all delivered messages', ({ controls }) => controls.commitAll()],
    ['a commit of the stream', ({ stream }) => stream.commitOffsets()],
    [
      'a seek',
      (member, { partition, end }) => member.controls.seek({ ...member.at(partition), nextOffset: end }),
    ],
  ])('is not logged if the handler ends with %s', async (_, finish) => {
    const warnings = await warningsOf(async (member, batch) => {
      await commit(member, batch.partition, batch.first + 3);
      await finish(member, batch);
    });
    expect(warnings).toEqual([]);
  });

  it('is logged even if the next batch commits before the automatic commit', async () => {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]));
    await member.claim([0]);
    for await (const { nextOffset } of member.stream.batches({ maxMessages: 5, until: 'end' }))
      await commit(member, 0, nextOffset === 5 ? 3 : nextOffset);
    await member.release();
    expect(member.warnings).toEqual([withKeywords('passes offset 3 of orders/0 … up to 5')]);
  });

  it('is not logged if each batch commits the previous one', async () => {
    expect(await warningsOf((member, { partition, first }) => commit(member, partition, first))).toEqual([]);
  });
});

describe('the warning about a batch that was left early in forEachBatch', () => {
  type Options = Parameters<MemberUnderTest['stream']['forEachBatch']>[1];

  /** Each call commits the position after `count` of its messages, and returns. */
  async function run(count: number, options: Options, marks = false): Promise<string[]> {
    await using broker = await brokerWith(10);
    await using member = new MemberUnderTest(clusterOf([broker]));
    const { consumption } = member;
    await member.claim([0]);
    await member.stream.forEachBatch(
      async ({ messages }, { markProcessed }) => {
        for (const message of messages.slice(0, count)) {
          if (marks) markProcessed(message);
          await commit(member, 0, message.offset + 1);
          await consumption.automaticCommits.storeProcessed(consumption.partitions, {
            retryOnFailure: false,
          });
        }
      },
      { maxMessages: 5, until: 'end', ...options },
    );
    await member.release();
    expect(member.store.stored.get('orders/0')).toBe(10);
    return member.warnings.filter((text) => text.includes('automatic commit'));
  }

  it('is logged if the handler returns early', async () => {
    expect(await run(3, { maxMessages: 10 })).toEqual([withKeywords('offset 3 of orders/0 … up to 10')]);
  });

  it('is not logged if the handler commits each message, even in concurrent batches', async () => {
    expect(await run(5, {})).toEqual([]);
    expect(await run(5, { order: 'none', concurrency: 2 })).toEqual([]);
  });

  it('is not logged if the handler calls markProcessed', async () => {
    expect(await run(3, {}, true)).toEqual([]);
  });
});
