import { startCluster } from '../../support/cluster/startCluster';
import { MigratingGroup } from '../../support/group/MigratingGroup';
import { FLAWLESS } from '../../support/group/TestGroup';

/** Heartbeats are frequent, but a busy machine cannot end a session. */
const SESSIONS = { 'session.timeout.ms': 30_000, 'heartbeat.interval.ms': 100 };

describe('a group under load', () => {
  it('moves from ZooKeeper to the coordinator and back, without losing or repeating a message', async () => {
    await using cluster = await startCluster();
    await using group = await MigratingGroup.on(cluster, { properties: SESSIONS });
    await group.join();
    await group.join();
    await group.settle();

    await group.switch();
    await group.settle();
    expect(cluster.describeGroup(group.name).members).toHaveLength(2);

    await group.back();
    await group.settle();
    expect(await group.end()).toEqual(FLAWLESS);
  });
});
