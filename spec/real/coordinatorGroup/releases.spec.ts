// Members that come, go and fail, on real brokers.
import { isFull } from '../../support/isFull';
import { committedBy, uncommitted } from '../../support/checker/excuses';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { cluster, COORDINATORS, LONG_SESSION, tap, useTappedBroker } from '../support/coordinators';

/** The oldest and the newest coordinator. The embedded cluster covers most of those between. */
const ALWAYS = ['0.9.0.1', '4.4.0'];

describe.each(isFull() ? COORDINATORS : ALWAYS)('a group of our members on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it('replaces a leader that is killed between its join and its sync', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const leader = await group.joinProcess({ name: 'killed' });
    await group.settle(leader);
    const sync = tap.delay('SyncGroup', 'killed');
    const [other] = await Promise.all([
      group.join({ properties: LONG_SESSION }),
      sync.sent.then(() => leader.kill()),
    ]);
    await group.settle(other);
    expect(tap.requests('SyncGroup', 'killed').at(-1)?.assignments).toHaveLength(2);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('settles if 20 members join at once', async () => {
    await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 20 });
    await group.settle(
      ...(await Promise.all(Array.from({ length: 20 }, () => group.join({ properties: LONG_SESSION })))),
    );
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('does not rebalance if the response to a heartbeat is lost', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const member = await group.join({ name: 'waiting', properties: { 'session.timeout.ms': 15_000 } });
    const joins = tap.requests('JoinGroup', 'waiting').length;
    await tap.hold('Heartbeat', 'waiting').arrived;
    await group.until('the response to a heartbeat', () => member.eventsOf('session:connected').length > 1);
    await group.settle(member);
    expect(tap.requests('JoinGroup', 'waiting')).toHaveLength(joins);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('gets no old message from a member that stood still for longer than its session', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const [other, still] = await Promise.all([group.join({ properties: LONG_SESSION }), group.joinProcess()]);
    await group.settle(other, still);
    await still.pauseAt('in the loop body');
    const [before, stillAt] = [[...still.messages], still.lineCount];
    await group.settle(other);
    still.resume();
    await group.settle(other, still);
    group.excuse(uncommitted(before, committedBy(still, stillAt)));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('repeats nothing if a rebalance begins during a commit', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const first = await group.join({ name: 'committing', properties: LONG_SESSION });
    await group.settle(first);
    const held = tap.hold('OffsetCommit', 'committing');
    const commit = first.connector.commitOffsets();
    await held.arrived;
    const steps = first.eventsOf('rebalance:step').length;
    const joining = group.join({ properties: LONG_SESSION });
    await group.until('the rebalance', () => first.eventsOf('rebalance:step').length > steps);
    held.release();
    await commit;
    await group.settle(first, await joining);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
