import { LogHistory } from '../../../../lib/stream/partition/LogHistory';
import { brokerWith } from '../../fetch/support/consumption';
import { MemberUnderTest } from '../../fetch/support/MemberUnderTest';
import { clusterOf } from '../../fetch/support/parts';

it('the commit of a window leaves out a partition whose log was truncated below its position', async () => {
  await using broker = await brokerWith(6, 2);
  await using member = new MemberUnderTest(clusterOf([broker]));
  const { automaticCommits, claimed, commits } = member.consumption;
  await member.claim([0, 1]);
  const until = [0, 1].map((partition) => ({ ...member.at(partition), nextOffset: 4 }));
  await member.stream.forEach(() => undefined, { until });
  claimed.get(member.at(1))?.reset(2, new LogHistory(null));

  automaticCommits.storeWindow(claimed.owned);
  await commits.finished();

  expect(Object.fromEntries(member.store.stored)).toEqual({ 'orders/0': 4, 'orders/1': 0 });
});
