import { digestEntry, SecuredZookeeper } from '../../support/cluster/SecuredZookeeper';
import { aclOf, useSessions, writeAfterReconnect } from '../../support/cluster/useSessions';
import { Kdc } from '../../support/kerberos/Kdc';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';

describe('ZooKeeper with Kerberos', () => {
  const { open, failureOf } = useSessions();
  let kdc: Kdc;
  let server: SecuredZookeeper;

  beforeAll(async () => {
    kdc = await Kdc.start();
    const login = await kdc.loginModule('zookeeper/localhost');
    server = await SecuredZookeeper.start({
      kafka: '3.9.1',
      login,
      certificate: 'server',
      jvmFlags: [kdc.jvmFlag],
    });
  });

  afterAll(async () => {
    await kdc.stop();
    await server[Symbol.asyncDispose]();
  });

  async function settingsOf(user: string): Promise<object> {
    return {
      ...server.plain,
      ...(await server.login(await kdc.loginModule(user))),
      'zookeeper.set.acl': true,
    };
  }

  it('gives nodes to the principal, also over TLS', async () => {
    const session = await open({ ...(await settingsOf('app')), ...(await server.tls()) });
    await session.create('/mine', null, 'ephemeral');
    expect(await aclOf(server.cluster, '/mine')).toContain('sasl app@EXAMPLE.COM: 31');
    const other = await open(await settingsOf('other'));
    await expect(other.write('/mine', Buffer.from('x'))).rejects.toMatchObject({ code: 'NO_AUTH' });
  });

  it('gets a new login after a cut in each of its steps, without new tickets from the KDC', async () => {
    await using tap = await ZookeeperTap.start(server.cluster);
    const session = await open({
      ...(await settingsOf('once')),
      'zookeeper.connect': `localhost:${tap.proxy.port}`,
    });
    await kdc.administer('modprinc', '-allow_tix', 'once');
    for (const step of [1, 2, 3]) {
      const result = await writeAfterReconnect(session, async () => {
        let steps = 0;
        const hold = tap.hold(({ op }) => op === 'op 102' && ++steps === step);
        tap.proxy.cut();
        await hold.held;
        tap.proxy.cut();
      });
      expect(result).toBe('written');
    }
    await session.close();
  });

  it('names a server principal that the KDC does not know', async () => {
    expect(await failureOf({ ...(await settingsOf('app')), 'zookeeper.sasl.client.username': 'zk' })).toMatch(
      /^NO_AUTH: .*the GSSAPI login failed: .*zk\/localhost/,
    );
  });

  it('rejects a login with a password', async () => {
    expect(await failureOf({ ...server.plain, ...(await server.login(digestEntry('app'))) })).toMatch(
      /^NO_AUTH: .*it rejects the DIGEST-MD5 login/,
    );
  });
});
