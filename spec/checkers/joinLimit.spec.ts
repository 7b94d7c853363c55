import { EventEmitter } from 'node:events';

import { startCluster } from '../support/cluster/startCluster';
import { TestGroup } from '../support/group/TestGroup';

it("a join that does not end fails with the member's events and log", async () => {
  await using cluster = await startCluster();
  await using group = await TestGroup.on(cluster, { partitions: 1 });
  const member = group.prepare({ properties: { 'rebalance.drain.timeout.ms': 600_000 } });
  const listening = new EventEmitter();
  member.connector.setConsumerRebalanceListener({
    beforeStartingFetchers: () => new Promise((resolve) => listening.once('done', resolve)),
  });
  const failure = await member.start(5_000).catch(String);
  listening.emit('done');
  expect(failure).toMatch(/the join of a member.*\n {2}rebalance:start.*\n {2}(debug|info): /s);
});
