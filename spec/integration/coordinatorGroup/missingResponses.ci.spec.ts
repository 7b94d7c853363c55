import { setTimeout as delay } from 'node:timers/promises';

import { startCluster } from '../../support/cluster/startCluster';
import { GROUP_G, memberIdsOf } from '../../support/group/embeddedGroup';
import { TestGroup } from '../../support/group/TestGroup';
import { waitFor } from '../../support/waitFor';

describe('a broker is not mistaken for Kafka 0.9', () => {
  const headers = [{ key: 'h', value: Buffer.from('v') }];

  it.each(['late', 'cut off'])('if its response to ApiVersions is %s', async (fault) => {
    await using cluster = await startCluster({ kafka: '3.9' });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 1 } });
    cluster.produce('t', [{ value: 'a', headers }]);
    if (fault === 'cut off') cluster.network.cutNextAnswer(6);
    else cluster.network.blackHole({ server: 'broker' }, 'answers');
    const starting = group.join({ name: 'member', consume: false });
    if (fault === 'late') await delay(2_500).then(() => cluster.network.heal());
    const loop = (await starting).stream('t').messages();
    const { value } = (await loop.next()) as { value: unknown };
    await loop.return?.();
    // The requests of 0.9 would get messages without headers.
    expect(value).toMatchObject({ headers });
  });
});

describe('a member whose request gets no response from a healthy coordinator', () => {
  it.each(['JoinGroup', 'SyncGroup'] as const)('repeats %s after a session timeout', async (api) => {
    await using cluster = await startCluster({ kafka: '3.9', taps: true });
    await using group = await TestGroup.on(cluster, { ...GROUP_G, topics: { t: 2 } });
    const member = await group.join({ name: 'member', properties: { 'session.timeout.ms': 6_000 } });
    const held = cluster.taps.of(1).hold(api);
    cluster.failNextRequest({ api: 'Heartbeat', errorCode: 'REBALANCE_IN_PROGRESS' });
    await held.arrived;
    expect(member.owned).toEqual([]);
    await waitFor(() => member.owned.length > 0, { description: 'the next assignment' });
    expect(member.owned).toEqual(['t/0', 't/1']);
    expect(memberIdsOf(group)).toHaveLength(1);
  });
});
