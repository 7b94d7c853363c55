import { startCluster } from '../../support/cluster/startCluster';
import {
  alike,
  BOTH_MEMBERSHIPS,
  joinEach,
  outcomesOf,
  untilEach,
  untilValue,
} from '../../support/group/everyKind';
import { TestGroup } from '../../support/group/TestGroup';
import { range } from '../../support/members/readOn';
import { produceValues } from '../../support/produceValues';

/** More than the time for which a new topic may be unknown. */
const OUTAGE_MS = 12_000;

// For a moment after its start, a broker of this release responds that it knows no brokers and no topics.
describe('a restart of the only broker on Kafka 2.8.2', () => {
  it('ends no loop, and repeats no message', async () => {
    const brokerProperties = { 'group.initial.rebalance.delay.ms': '0' };
    await using cluster = await startCluster({ on: 'real', kafka: '2.8.2', brokerProperties });
    const properties = { 'zookeeper.session.timeout.ms': 30_000, 'session.timeout.ms': 45_000 };
    await using group = await TestGroup.on(cluster, { topics: { t: 1 }, properties });
    await produceValues(cluster, 't', ['before']);
    // Many members, which start at different times, so that some of them ask in that moment.
    const members = [];
    for (const n of range(0, 6)) members.push(...(await joinEach(group, BOTH_MEMBERSHIPS, `g${n}`)));
    await untilValue(members, 'before');
    await cluster.stopBroker(1);
    await untilEach(members, 'a long outage', ({ connector }) =>
      connector.health().problems.some(({ since }) => Date.now() - since.getTime() > OUTAGE_MS),
    );
    await cluster.startBroker(1);
    await produceValues(cluster, 't', ['later']);
    expect(await outcomesOf(members, 'later')).toEqual(alike(members, { values: ['before', 'later'] }));
  });
});
