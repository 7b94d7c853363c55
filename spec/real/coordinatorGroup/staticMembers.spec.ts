// Members with a group.instance.id on real brokers.
import { FLAWLESS, GroupScene } from '../../support/members/GroupScene';
import { cluster, tap, useTappedBroker } from '../support/coordinators';

const STATIC = { 'group.instance.id': 'one', 'session.timeout.ms': 120_000 };
/** A join is given up five seconds after `max.poll.interval.ms`. */
const IMPATIENT = { ...STATIC, 'max.poll.interval.ms': 3_000, 'rebalance.drain.timeout.ms': 50 };

// Brokers before 3.2 do not tell a leader that has restarted that it still leads.
describe.each(['2.8.2', '3.9.1', '4.0.0', '4.4.0'])('a static member on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it.each(['before', 'after'])(
    'that leads and is killed assigns partitions that are added %s its restart',
    async (when) => {
      await using scene = await GroupScene.on(cluster);
      const properties = { ...STATIC, 'metadata.max.age.ms': 1_000, 'auto.offset.reset': 'largest' } as const;
      const killed = await scene.joinProcess(properties);
      await scene.untilShared(killed);
      await scene.until('a commit', () => killed.eventsOf('offsets:committed').length > 0);
      await scene.countFromNow();
      await killed.kill();
      if (when === 'before') await scene.addPartitions(8);
      const restarted = await scene.join(properties);
      if (when === 'after') await scene.addPartitions(8);
      await scene.untilShared(restarted);
      expect(await scene.flaws()).toMatchObject({ missing: [], errors: [] });
    },
  );

  it('restarts without a rebalance, also if it leads', async () => {
    await using scene = await GroupScene.on(cluster);
    const leader = await scene.join(STATIC);
    const other = await scene.join({ 'client.id': 'undisturbed', 'session.timeout.ms': 30_000 });
    await scene.untilShared(leader, other);
    const joins = tap.requests('JoinGroup', 'undisturbed').length;
    await leader.stop();
    const restarted = await scene.join({ ...STATIC, 'metadata.max.age.ms': 1_000 });
    await scene.until('a look for new partitions', () =>
      restarted.eventsOf('rebalance:finished').some(({ trigger }) => trigger === 'interval'),
    );
    await scene.untilShared(restarted, other);
    expect(tap.requests('JoinGroup', 'undisturbed')).toHaveLength(joins);
    expect(await scene.flaws()).toEqual(FLAWLESS);
  });

  it('gets its partitions if the response to its first join never comes', async () => {
    await using scene = await GroupScene.on(cluster);
    tap.hold('JoinGroup', 'unanswered');
    await scene.untilShared(await scene.join({ ...IMPATIENT, 'client.id': 'unanswered' }));
    expect(await scene.flaws()).toEqual(FLAWLESS);
  });

  it('goes on if its first join arrives after the second one, and still yields to another process', async () => {
    await using scene = await GroupScene.on(cluster);
    const late = tap.delay('JoinGroup', 'overtaken');
    const member = await scene.join({ ...IMPATIENT, 'client.id': 'overtaken' });
    await scene.untilShared(member);
    await late.deliver();
    await scene.until(
      'a new member id, or the end',
      () => member.eventsOf('session:connected').length + member.errors.length > 1,
    );
    expect(member.errors).toEqual([]);
    await scene.untilShared(member);

    const second = await scene.join(STATIC);
    await scene.until('the end of the first member', () => member.errors.length > 0);
    await scene.untilShared(second);
    expect(String(member.errors[0])).toContain('group.instance.id');
    expect(await scene.flaws()).toMatchObject({ missing: [], errors: member.errors });
  });

  it('keeps its id if it subscribes again, and that join arrives after the next one', async () => {
    await using scene = await GroupScene.on(cluster);
    let isStuck = true;
    const handle = (): Promise<void> => scene.until('the end of the pause', () => !isStuck);
    const member = await scene.join({ ...IMPATIENT, 'client.id': 'returning' }, { handle });
    await scene.until('the release of the partitions', () => member.owned.length === 0);
    const joins = tap.requests('JoinGroup', 'returning').length;
    const late = tap.delay('JoinGroup', 'returning');
    isStuck = false;
    await late.sent;
    await scene.untilShared(member);
    await late.deliver();
    await scene.until('the next join', () => tap.requests('JoinGroup', 'returning').length > joins + 2);
    await scene.untilShared(member);
    expect(new Set(member.eventsOf('session:connected').map(({ sessionId }) => sessionId)).size).toBe(1);
    expect(await scene.flaws()).toMatchObject({ missing: [], errors: [] });
  });
});
