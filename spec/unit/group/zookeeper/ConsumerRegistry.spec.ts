import { silentLogger } from '../../../../lib/common/logger';
import type { Subscription } from '../../../../lib/group/subscription';
import { ConsumerRegistry } from '../../../../lib/group/zookeeper/ConsumerRegistry';
import { encodeRegistration } from '../../../../lib/group/zookeeper/registration';
import { GroupPaths } from '../../../../lib/zookeeper/paths';
import { FakeSession, OWN_ID } from '../../zookeeper/support/FakeSession';

const paths = new GroupPaths('g');
const subscription: Subscription = { pattern: 'static', subscription: new Map([['t', 1]]) };
const TEXT = encodeRegistration({ ...subscription, timestampMs: 0 }).toString();
const running = new AbortController().signal;

function make(): { fake: FakeSession; registry: ConsumerRegistry } {
  const fake = new FakeSession();
  return { fake, registry: new ConsumerRegistry(fake.session, paths, 'g_a', silentLogger) };
}

describe('the members', () => {
  it('include every member whose registration can be read', async () => {
    const { fake, registry } = make();
    for (const id of ['g_a', 'g_b']) fake.put(paths.id(id), TEXT, '0x2');
    const members = await registry.members();
    expect([...members].map(([id, { subscription }]) => [id, [...subscription]])).toEqual([
      ['g_a', [['t', 1]]],
      ['g_b', [['t', 1]]],
    ]);
  });

  it('cause a warning if they belong to no session, because nobody reads their partitions', async () => {
    const warnings: string[] = [];
    const logger = { ...silentLogger, warn: (text: string) => warnings.push(text) };
    const fake = new FakeSession();
    fake.put(paths.id('g_b'), TEXT, '0x2');
    fake.put(paths.id('g_ghost'), TEXT, '0x0');
    await new ConsumerRegistry(fake.session, paths, 'g_a', logger).members();
    expect(warnings).toEqual([expect.stringMatching(/ids\/g_ghost belongs to no session.* Delete the node/)]);
  });

  it('do not include one that left between the two requests', async () => {
    const { fake, registry } = make();
    for (const id of ['g_a', 'g_b', 'g_c']) fake.put(paths.id(id), TEXT, '0x2');
    fake.before = (request) => {
      if (request === `read ${paths.id('g_b')}`) fake.nodes.delete(paths.id('g_b'));
    };
    expect([...(await registry.members()).keys()]).toEqual(['g_a', 'g_c']);
  });

  it('cannot be read while one registration is malformed, which the error names', async () => {
    const { fake, registry } = make();
    fake.put(paths.id('g_a'), TEXT, '0x2');
    fake.put(paths.id('g_b'), '', '0x2');
    await expect(registry.members()).rejects.toMatchObject({
      code: 'REGISTRATION_INVALID',
      context: { path: paths.id('g_b') },
    });
  });
});

describe('the registration', () => {
  it('is created after the announcement, by one request with all its data, and is checked by the heartbeats', async () => {
    const { fake, registry } = make();
    await registry.register(subscription, running);
    expect(fake.asked).toEqual([`create ${paths.announcement('g_a')}`, `create ${paths.id('g_a')}`]);
    expect(fake.nodes.get(paths.id('g_a'))?.owner).toBe(OWN_ID);
    expect(fake.heartbeatPath).toBe(paths.id('g_a'));
  });

  it('is the existing one, if it belongs to this session', async () => {
    const { fake, registry } = make();
    fake.put(paths.id('g_a'), TEXT, OWN_ID);
    await registry.register(subscription, running);
    expect(fake.heartbeatPath).toBe(paths.id('g_a'));
  });

  it('is created after the node of an earlier session is gone', async () => {
    const { fake, registry } = make();
    fake.put(paths.id('g_a'), TEXT, '0x2');
    let looks = 0;
    fake.after = (request) => {
      if (request.startsWith('exists') && ++looks === 2) fake.nodes.clear();
    };
    await registry.register(subscription, running);
    expect(fake.nodes.get(paths.id('g_a'))?.owner).toBe(OWN_ID);
  });

  it('waits for the node of an earlier session as long as ZooKeeper may keep it: the session timeout plus 1.5 ticks', async () => {
    const { fake, registry } = make();
    fake.put(paths.id('g_a'), TEXT, '0x2');
    jest.useFakeTimers();
    try {
      const registering = registry.register(subscription, running);
      await jest.advanceTimersByTimeAsync(fake.timeoutMs + 1.5 * 3_000);
      fake.nodes.clear();
      await jest.advanceTimersByTimeAsync(1_000);
      await registering;
    } finally {
      jest.useRealTimers();
    }
    expect(fake.nodes.get(paths.id('g_a'))?.owner).toBe(OWN_ID);
  });

  it('is cancelled when the connector is shut down', async () => {
    const { fake, registry } = make();
    fake.put(paths.id('g_a'), TEXT, '0x2');
    const closing = new AbortController();
    fake.after = () => closing.abort();
    await expect(registry.register(subscription, closing.signal)).rejects.toMatchObject({
      code: 'CONNECTOR_CLOSED',
    });
  });
});
