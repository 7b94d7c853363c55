import { cluster, tap } from '../../real/support/coordinators';
import { LOADED } from '../../support/group/loadedGroup';
import { TestGroup, type Flaws } from '../../support/group/TestGroup';
import { Generations } from './Generations';
import { MoveWatch, type Revoking } from './MoveWatch';
import type { Join, StickyAssignor } from './stickyClients';

/**
 * Members of two clients come and go in a group with ten partitions on the tapped broker. Each client leads through
 * joins and leaves. A join may move only what the newcomer gets, and a leave only what the leaver had.
 * Resolves with the flaws of the deliveries.
 */
export async function comeAndGo(assignor: StickyAssignor, joinFirst: Join, joinSecond: Join): Promise<Flaws> {
  await using group = await TestGroup.on(cluster, { ...LOADED, partitions: 10 });
  using generations = new Generations(tap, group.name);
  const members = new Map<string, Revoking>();

  const expectStep = async (
    step: string,
    change: () => Promise<unknown>,
    { taken, leader }: { readonly taken: number; readonly leader: unknown },
  ): Promise<void> => {
    const watch = new MoveWatch(group, members.values());
    await change();
    const moves = await watch.settle();
    expect({ step, ...moves, ...generations.last }).toMatchObject({
      step,
      taken,
      leader,
      assignor,
      ...(assignor === 'cooperative-sticky' && { interrupted: [] }),
    });
  };
  const join = (name: string, how: Join, taken: number, leader: string): Promise<void> =>
    expectStep(`${name} joins`, async () => members.set(name, await how(group, name)), { taken, leader });
  const leave = (name: string, leader: unknown): Promise<void> => {
    const member = members.get(name);
    if (member === undefined) throw new Error(`There is no member ${name}`);
    members.delete(name);
    return expectStep(`${name} leaves`, () => group.leave(member), { taken: 0, leader });
  };

  await join('first1', joinFirst, 0, 'first1');
  await group.countFromNow(); // it may have started at the end
  await join('second1', joinSecond, 5, 'first1');
  await join('second2', joinSecond, 3, 'first1');
  await leave('second1', 'first1');
  await join('second3', joinSecond, 3, 'first1');
  // The broker makes any of the others the next leader.
  await leave('first1', expect.stringMatching(/^second/));
  const [leader, follower] =
    generations.last?.leader === 'second2' ? ['second2', 'second3'] : ['second3', 'second2'];
  await join('first2', joinFirst, 3, leader);
  await leave(follower, leader);
  await leave(leader, 'first2');
  return await group.flaws();
}
