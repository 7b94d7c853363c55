import { ConnectorError } from '../../../../lib/common/errors';
import { silentLogger } from '../../../../lib/common/logger';
import type { Subscription } from '../../../../lib/group/subscription';
import { ConsumerRegistry } from '../../../../lib/group/zookeeper/ConsumerRegistry';
import { GroupPaths } from '../../../../lib/zookeeper/paths';
import { FakeSession, OWN_ID } from '../../zookeeper/support/FakeSession';

const paths = new GroupPaths('g');
const subscription: Subscription = { pattern: 'static', subscription: new Map([['t', 1]]) };
const running = new AbortController().signal;

function make() {
  const fake = new FakeSession();
  const registry = new ConsumerRegistry(fake.session, paths, 'g_a', silentLogger);
  const join = (id: string): void => {
    for (const path of [paths.announcement(id), paths.id(id)]) fake.put(path, '', '0x2');
  };
  const leave = (id: string): void => {
    for (const path of [paths.announcement(id), paths.id(id)]) fake.delete(path);
  };
  return { fake, registry, join, leave };
}

describe("a member's announcement", () => {
  it('is created again if that of a crashed predecessor expires just before the registration', async () => {
    const { fake, registry, join, leave } = make();
    join('g_a');
    fake.before = (request) => {
      if (request === `create ${paths.id('g_a')}`) leave('g_a');
    };
    await registry.register(subscription, running);
    expect(fake.nodes.get(paths.announcement('g_a'))?.owner).toBe(OWN_ID);
  });

  it('is not skipped after an error that may pass', async () => {
    const { fake, registry } = make();
    fake.before = (request) => {
      if (request.endsWith(paths.announcement('g_a'))) throw new ConnectorError('ZOOKEEPER_UNREACHABLE', '');
    };
    await expect(registry.register(subscription, running)).rejects.toMatchObject({
      code: 'ZOOKEEPER_UNREACHABLE',
    });
    expect(fake.nodes.size).toBe(0);
  });
});

describe('another member', () => {
  it('is foreign if it has only a registration', async () => {
    const { fake, registry, join } = make();
    fake.put(paths.id('g_a'), '', OWN_ID);
    join('g_b');
    expect(await registry.announcements.hasForeignMembers()).toBe(false);
    fake.put(paths.id('g_c'), '', '0x3');
    expect(await registry.announcements.hasForeignMembers()).toBe(true);
  });

  it.each([1, 2])('is not foreign if it joins or leaves after request %i', async (count) => {
    const { fake, registry, join, leave } = make();
    join('g_leaving');
    fake.after = () => {
      if (fake.asked.length !== count) return;
      leave('g_leaving');
      join('g_joining');
    };
    expect(await registry.announcements.hasForeignMembers()).toBe(false);
  });

  it('is foreign if an ACL hides the announcements', async () => {
    const { fake, registry, join } = make();
    join('g_b');
    fake.before = (request) => {
      if (request === `children ${paths.announcements}`) throw new ConnectorError('NO_AUTH', '');
    };
    expect(await registry.announcements.hasForeignMembers()).toBe(true);
  });
});
