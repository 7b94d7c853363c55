import { setTimeout as delay } from 'node:timers/promises';

import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';

const TIMEOUT_MS = 12_000;

it('a member renews its lease before it starts, if its assignment has taken more than half of it', async () => {
  await using cluster = await startCluster({ kafka: '3.9', taps: true });
  await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
  const tap = cluster.taps.of(1);
  const properties = {
    'session.timeout.ms': TIMEOUT_MS,
    'max.poll.interval.ms': TIMEOUT_MS,
    'heartbeat.interval.ms': 4_000,
  };
  const assignment = tap.hold('SyncGroup');
  const joining = group.join({ properties });
  await assignment.arrived;
  await delay(TIMEOUT_MS / 2 + 100);
  assignment.release();
  const member = await joining;
  // The first has waited behind SyncGroup. It was sent before the assignment, so it proves nothing.
  expect(tap.requests('Heartbeat').length).toBeGreaterThan(1);
  expect([member.owned, member.eventsOf('session:lost')]).toEqual([['t/0'], []]);
});
