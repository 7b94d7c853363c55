import { silentLogger } from '../../../lib/common/logger';
import type { Subscription } from '../../../lib/group/subscription';
import { ConsumerRegistry } from '../../../lib/group/zookeeper/ConsumerRegistry';
import { encodeRegistration } from '../../../lib/group/zookeeper/registration';
import { GroupPaths } from '../../../lib/zookeeper/paths';
import type { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { cluster, useCluster, zookeeper } from '../../support/cluster/useCluster';
import { useSessions } from '../../support/cluster/useSessions';
import { dataWatchesOf, MORE_WORDS } from '../../support/fourLetterWord';
import { TestGroup } from '../../support/group/TestGroup';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { waitFor } from '../../support/waitFor';

useCluster({ kafka: '3.9.1', chroot: '/kafka', zookeeperProperties: MORE_WORDS });

const subscription = (streams: number): Subscription => ({
  pattern: 'static',
  subscription: new Map([['t', streams]]),
});
const registration = (streams: number): Buffer =>
  encodeRegistration({ ...subscription(streams), timestampMs: 0 });

describe('the registrations for a plan', () => {
  const { open } = useSessions();
  let groups = 0;
  let paths: GroupPaths;
  let tap: ZookeeperTap;
  let session: ZookeeperSession;
  let others: ZookeeperSession;
  let registry: ConsumerRegistry;

  beforeEach(async () => {
    paths = new GroupPaths(`cached-${(groups += 1)}`);
    tap = await ZookeeperTap.start(cluster);
    session = await open({ 'zookeeper.connect': tap.connectString });
    others = await open({ 'zookeeper.connect': cluster.zookeeperConnect });
    registry = new ConsumerRegistry(session, paths, 'me', silentLogger);
    await registry.register(subscription(1), new AbortController().signal);
    await Promise.all([register('a'), register('b')]);
  });

  afterEach(() => tap[Symbol.asyncDispose]());

  const register = (id: string, count = 1): Promise<unknown> =>
    others.create(paths.id(id), registration(count), 'ephemeral');
  const reads = (...ids: string[]): number[] => ids.map((id) => tap.of('getData', paths.id(id)).length);
  const untilAnswered = (op: 'getChildren' | 'event', path: string, times: number): Promise<unknown> =>
    waitFor(() => tap.of(op, path)[times - 1]?.error === 0, { description: `${op} ${path} in the tap` });

  /** Each member's number of streams, as a plan would see it now. */
  async function streams(): Promise<Record<string, number | undefined>> {
    const members = [...(await registry.members())];
    return Object.fromEntries(members.map(([id, member]) => [id, member.subscription.get('t')]));
  }

  it('are read once, except for our own', async () => {
    await streams();
    await register('c', 3);
    await streams();
    expect(await streams()).toEqual({ me: 1, a: 1, b: 1, c: 3 });
    expect(reads('me', 'a', 'b', 'c')).toEqual([3, 1, 1, 1]);
  });

  describe.each<[string, (count: number) => Promise<unknown>]>([
    ['rewritten', (count) => others.write(paths.id('a'), registration(count))],
    ['recreated in one transaction', (count) => others.recreate(paths.id('a'), registration(count))],
    ['deleted and created again', (count) => others.remove(paths.id('a')).then(() => register('a', count))],
  ])('are up to date when one is %s', (_how, change) => {
    it('several times', async () => {
      await streams();
      for (const count of [2, 3]) {
        await change(count);
        expect(await streams()).toEqual({ me: 1, a: count, b: 1 });
      }
      expect(reads('a', 'b')).toEqual([3, 1]);
    });

    it('and the event arrives in one chunk with the list of members', async () => {
      await streams();
      tap.proxy.blackHole('responses');
      await change(2);
      const reading = streams();
      await untilAnswered('getChildren', paths.ids, 2);
      // The proxy is in this process, so it writes all frames before the client can read the first.
      tap.proxy.heal();
      expect(await reading).toEqual({ me: 1, a: 2, b: 1 });
    });

    it('and the event arrives in one chunk with the old registration', async () => {
      const hold = tap.hold(({ op, path }) => op === 'getData' && path === paths.id('a'));
      const reading = streams();
      await hold.held;
      await change(2);
      await waitFor(() => tap.of('event', paths.id('a')).length > 0, { description: 'the event' });
      hold.release();
      await reading;
      expect(await streams()).toEqual({ me: 1, a: 2, b: 1 });
    });

    it('and the event is lost with the connection', async () => {
      await streams();
      tap.proxy.blackHole('responses');
      await change(2);
      await untilAnswered('event', paths.id('a'), 1);
      tap.proxy.cut();
      tap.proxy.heal();
      expect(await streams()).toEqual({ me: 1, a: 2, b: 1 });
      await change(3);
      expect(await streams()).toEqual({ me: 1, a: 3, b: 1 });
      expect(reads('a', 'b')).toEqual([3, 2]);
    });
  });

  it('include one that was malformed, once it is corrected', async () => {
    await others.write(paths.id('a'), Buffer.from('{'));
    await expect(streams()).rejects.toMatchObject({ code: 'REGISTRATION_INVALID' });
    await others.write(paths.id('a'), registration(2));
    expect(await streams()).toEqual({ me: 1, a: 2, b: 1 });
  });

  it.each(['before', 'after'])(
    'leave nothing behind of 100 members that go %s they are read',
    async (when) => {
      const ids = Array.from({ length: 100 }, (_, number) => `short-${number}`);
      for (const id of ids) {
        await register(id);
        const list = tap.hold(({ op }) => op === 'getChildren');
        const reading = streams();
        await list.held;
        if (when === 'before') await others.remove(paths.id(id));
        list.release();
        expect(id in (await reading)).toBe(when === 'after');
        if (when === 'after') await others.remove(paths.id(id));
      }
      expect(await streams()).toEqual({ me: 1, a: 1, b: 1 });
      const watched = ['a', 'b'].map((id) => `/kafka${paths.id(id)}`);
      expect(await dataWatchesOf(tap.proxy.target, session.id)).toEqual(watched);
      // An entry that was left in the cache would answer instead of the server.
      for (const id of ids) expect(await session.readCached(paths.id(id))).toBeNull();
      expect(reads(...ids)).toEqual(ids.map(() => 2));
    },
  );
});

it.each([
  ['in a stable group', registration(1)],
  ['while a rebalance keeps failing', Buffer.from('{')],
])('the periodic check reads an unchanged registration again %s', async (_when, data) => {
  await using tap = await ZookeeperTap.start(cluster);
  await using group = await TestGroup.on(cluster, { partitions: 1 });
  await group.join({ properties: { 'zookeeper.connect': tap.connectString, 'metadata.max.age.ms': 1_000 } });
  const path = group.paths.id('other');
  await zookeeper.create(path, data, { ephemeral: true });
  await group.until('three reads', () => tap.of('getData', path).length >= 3);
  expect(tap.of('event', path)).toEqual([]);
});
