// Members with a group.instance.id on real brokers.
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { cluster, tap, useTappedBroker } from '../support/coordinators';

const STATIC = { 'group.instance.id': 'one', 'session.timeout.ms': 120_000 };
const SHORT_POLL_INTERVAL = { ...STATIC, 'max.poll.interval.ms': 3_000, 'rebalance.drain.timeout.ms': 50 };
/** A join is given up five seconds after the rebalance timeout, which outlasts the session. */
const SHORT_JOIN_TIMEOUT = { ...SHORT_POLL_INTERVAL, 'session.timeout.ms': 10_000 };

// Brokers before 3.2 do not tell a leader that has restarted that it still leads.
describe.each(['2.8.2', '3.9.1', '4.0.0', '4.4.0'])('a static member on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it.each(['before', 'after'])(
    'that leads and is killed assigns partitions that are added %s its restart',
    async (when) => {
      await using group = await TestGroup.on(cluster, LOADED);
      const properties = { ...STATIC, 'metadata.max.age.ms': 1_000, 'auto.offset.reset': 'largest' } as const;
      const killed = await group.joinProcess({ properties });
      await group.settle(killed);
      await group.until('a commit', () => killed.eventsOf('offsets:committed').length > 0);
      await group.countFromNow();
      await killed.kill();
      if (when === 'before') await group.addPartitions(8);
      const restarted = await group.join({ properties });
      if (when === 'after') await group.addPartitions(8);
      await group.settle(restarted);
      expect(await group.flaws()).toMatchObject({ missing: [], wrong: [], errors: [] });
    },
  );

  it('restarts without a rebalance, also if it leads', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const leader = await group.join({ properties: STATIC });
    const other = await group.join({ name: 'undisturbed', properties: { 'session.timeout.ms': 30_000 } });
    await group.settle(leader, other);
    const joins = tap.requests('JoinGroup', 'undisturbed').length;
    await leader.stop();
    const restarted = await group.join({ properties: { ...STATIC, 'metadata.max.age.ms': 1_000 } });
    await group.until('a look for new partitions', () =>
      restarted.eventsOf('rebalance:finished').some(({ trigger }) => trigger === 'interval'),
    );
    await group.settle(restarted, other);
    expect(tap.requests('JoinGroup', 'undisturbed')).toHaveLength(joins);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('gets its partitions if the response to its first join never comes', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    tap.hold('JoinGroup', 'waiting');
    await group.settle(await group.join({ name: 'waiting', properties: SHORT_JOIN_TIMEOUT }));
    expect(await group.flaws()).toEqual(FLAWLESS);
  });

  it('goes on if its first join arrives after the second one, and still yields to another process', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    const late = tap.delay('JoinGroup', 'overtaken');
    const member = await group.join({ name: 'overtaken', properties: SHORT_JOIN_TIMEOUT });
    await group.settle(member);
    await late.deliver();
    await group.until(
      'a new member id, or the end',
      () => member.eventsOf('session:connected').length + member.errors.length > 1,
    );
    expect(member.errors).toEqual([]);
    await group.settle(member);

    const second = await group.join({ properties: STATIC });
    await group.until('the end of the first member', () => member.errors.length > 0);
    await group.settle(second);
    expect(String(member.errors[0])).toContain('group.instance.id');
    expect(await group.flaws()).toMatchObject({ missing: [], wrong: [], errors: member.errors });
  });

  it('keeps its id if it subscribes again, and that join arrives after the next one', async () => {
    await using group = await TestGroup.on(cluster, LOADED);
    let isStuck = true;
    const handle = (): Promise<boolean> => group.until('the end of the pause', () => !isStuck);
    const member = await group.join({ name: 'returning', properties: SHORT_POLL_INTERVAL, handle });
    await group.until('the release of the partitions', () => member.owned.length === 0);
    const joins = tap.requests('JoinGroup', 'returning').length;
    const late = tap.delay('JoinGroup', 'returning');
    isStuck = false;
    await late.sent;
    // On an open connection, the member would repeat its join only when its session, and so its id, has expired.
    tap.proxy.cut();
    await group.settle(member);
    await late.deliver();
    await group.until('the next join', () => tap.requests('JoinGroup', 'returning').length > joins + 2);
    await group.settle(member);
    expect(new Set(member.eventsOf('session:connected').map(({ sessionId }) => sessionId)).size).toBe(1);
    expect(await group.flaws()).toMatchObject({ missing: [], wrong: [], errors: [] });
  });
});
