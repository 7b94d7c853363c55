// Cooperative members whose join waits for a slow member, on brokers that are older than cooperative rebalancing.
import { MoveWatch } from '../../interop/support/MoveWatch';
import { listing } from '../../interop/support/stickyClients';
import { LOADED } from '../../support/group/loadedGroup';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { cluster, tap, useTappedBroker } from '../support/coordinators';

const SESSION_MS = 6_000;

describe.each(['0.10.2.2', '1.1.1'])('two cooperative members on Kafka %s', (kafka) => {
  useTappedBroker(kafka);

  it('read on through a join that takes longer than their session', async () => {
    await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 12 });
    const properties = { ...listing('cooperative-sticky'), 'session.timeout.ms': SESSION_MS };
    const names = ['one', 'two'];
    const members = await Promise.all(names.map((name) => group.join({ name, properties })));
    let isStuck = false;
    let hasStopped = false;
    // An eager member joins only when its handler has returned.
    await group.join({
      properties: { ...listing('cooperative-sticky,range'), 'rebalance.drain.timeout.ms': 90_000 },
      handle: async () => {
        hasStopped = isStuck;
        if (isStuck) await group.until('the end of the pause', () => !isStuck);
      },
    });
    await group.settle();
    const moves = new MoveWatch(group, members);

    isStuck = true;
    await group.until('the pause', () => hasStopped);
    const joinsOf = (name: string): number => tap.requests('JoinGroup', name).length;
    const joins = new Map(names.map((name) => [name, joinsOf(name)]));
    const joining = group.join({ properties });
    await group.until('their joins', () => [...joins].every(([name, count]) => joinsOf(name) > count));
    const lateMs = performance.now() + 2 * SESSION_MS;
    await group.until('messages after two sessions', () =>
      members.every(({ messages }) => (messages.at(-1)?.atMs ?? 0) > lateMs),
    );
    expect(members.map(({ owned }) => owned.length)).toEqual([4, 4]);
    isStuck = false;
    await joining;

    expect(await moves.settle()).toEqual({ taken: 2, interrupted: [] });
    expect(members.flatMap((member) => member.eventsOf('session:lost'))).toEqual([]);
    expect(await group.flaws()).toEqual(FLAWLESS);
  });
});
