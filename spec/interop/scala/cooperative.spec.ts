import { joinScala } from '../../support/clients/joinScala';
import type { RealCluster } from '../../support/cluster/RealCluster';
import { startCluster } from '../../support/cluster/startCluster';
import type { Member } from '../../support/group/Member';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';

let cluster: RealCluster;

beforeAll(async () => {
  cluster = await startCluster({ on: 'real', kafka: '0.8.2.2' });
});

afterAll(() => cluster.stop());

it('a cooperative member keeps its first partitions while Scala members join and leave', async () => {
  await using group = await TestGroup.on(cluster, { partitions: 6, load: true });
  // Its name comes first, so `range` always gives it 0 and 1.
  const ours = await group.join({ name: 'a', properties: { 'rebalance.protocol': 'cooperative' } });
  await group.settle();
  const scala: Member[] = [];
  for (let count = 0; count < 2; count += 1) {
    scala.push(await joinScala(group));
    await group.settle();
  }
  for (const member of scala) {
    await group.leave(member);
    await group.settle();
  }

  const released = ours.eventsOf('partitions:released').map(({ partitions }) => partitions);
  expect(released.map((all) => all.map(({ partition }) => partition))).toEqual([[3, 4, 5], [2]]);
  expect(await group.end()).toEqual(FLAWLESS);
  await group.untilStored();
});

it.each(['eager', 'cooperative'] as const)(
  'a Scala member notices that one of ours adds and removes a topic (%s)',
  async (protocol) => {
    const [orders, refunds] = [`orders-${protocol}`, `refunds-${protocol}`];
    await using group = await TestGroup.on(cluster, { topics: { [orders]: 2, [refunds]: 4 }, load: true });
    await joinScala(group, { topics: { [orders]: 1, [refunds]: 1 } });
    const ours = await group.join({ name: 'a', properties: { 'rebalance.protocol': protocol } });
    await group.settle();

    ours.consume((await ours.connector.addMessageStreams({ [refunds]: 2 })).get(refunds));
    group.add(ours, { topics: { [orders]: 1, [refunds]: 2 } });
    await group.settle();
    await ours.connector.removeMessageStreams([refunds]);
    group.add(ours, { topics: { [orders]: 1 } });
    await group.settle();

    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
  },
);
