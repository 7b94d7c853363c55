// Members that come, go and fail, on real brokers.
import { isFull } from '../../interop/support/isFull';
import { FLAWLESS, GroupScene } from '../../support/members/GroupScene';
import { playGroup } from '../../support/members/playGroup';
import { report } from '../../support/report';
import { cluster, COORDINATORS, LONG_SESSION, tap, useTappedBroker } from '../support/coordinators';

/** The oldest and the newest coordinator. The embedded cluster covers most of those between. */
const ALWAYS = ['0.9.0.1', '4.4.0'];

describe.each(isFull() ? COORDINATORS : ALWAYS)('a group of our members on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it('loses nothing, and repeats only what a killed member had not committed', async () => {
    await using scene = await GroupScene.on(cluster);
    const { produced, repeated, ...faults } = await playGroup(scene);
    expect(faults).toEqual({ missing: [], unexplained: [], errors: [] });
    report(`${repeated} of ${produced} messages were repeated on Kafka ${kafka}`);
  });

  it('replaces a leader that is killed between its join and its sync', async () => {
    await using scene = await GroupScene.on(cluster);
    const leader = await scene.joinProcess({ 'client.id': 'killed' });
    await scene.untilShared(leader);
    const sync = tap.delay('SyncGroup', 'killed');
    const [other] = await Promise.all([scene.join(LONG_SESSION), sync.sent.then(() => leader.kill())]);
    await scene.untilShared(other);
    expect(tap.requests('SyncGroup', 'killed').at(-1)?.assignments).toHaveLength(2);
    expect(await scene.flaws()).toEqual(FLAWLESS);
  });

  it('settles if 20 members join at once', async () => {
    await using scene = await GroupScene.on(cluster, 20);
    await scene.untilShared(
      ...(await Promise.all(Array.from({ length: 20 }, () => scene.join(LONG_SESSION)))),
    );
    expect(await scene.flaws()).toEqual(FLAWLESS);
  });

  it('does not rebalance if the response to a heartbeat is lost', async () => {
    await using scene = await GroupScene.on(cluster);
    const member = await scene.join({ 'client.id': 'unanswered', 'session.timeout.ms': 15_000 });
    const joins = tap.requests('JoinGroup', 'unanswered').length;
    await tap.hold('Heartbeat', 'unanswered').arrived;
    await scene.until('an answered heartbeat', () => member.eventsOf('session:connected').length > 1);
    await scene.untilShared(member);
    expect(tap.requests('JoinGroup', 'unanswered')).toHaveLength(joins);
    expect(await scene.flaws()).toEqual(FLAWLESS);
  });

  it('gets no old message from a member that stood still for longer than its session', async () => {
    await using scene = await GroupScene.on(cluster);
    const [other, still] = await Promise.all([scene.join(LONG_SESSION), scene.joinProcess()]);
    await scene.untilShared(other, still);
    await still.pauseAt('in the loop body');
    const before = still.messages.length;
    await scene.untilShared(other);
    still.resume();
    await scene.untilShared(other, still);
    const { repeated, ...flaws } = await scene.flaws();
    expect(flaws).toEqual({ missing: [], errors: [] });
    const afterwards = new Set(
      still.messages.slice(before).map(({ partition, offset }) => `${partition}@${offset}`),
    );
    expect(repeated.filter(({ partition, offset }) => afterwards.has(`${partition}@${offset}`))).toEqual([]);
  });

  it('repeats nothing if a rebalance begins during a commit', async () => {
    await using scene = await GroupScene.on(cluster);
    const first = await scene.join({ ...LONG_SESSION, 'client.id': 'committing' });
    await scene.untilShared(first);
    const held = tap.hold('OffsetCommit', 'committing');
    const commit = first.connector.commitOffsets();
    await held.arrived;
    const steps = first.eventsOf('rebalance:step').length;
    const joining = scene.join(LONG_SESSION);
    await scene.until('the rebalance', () => first.eventsOf('rebalance:step').length > steps);
    held.release();
    await commit;
    await scene.untilShared(first, await joining);
    expect(await scene.flaws()).toEqual(FLAWLESS);
  });
});
