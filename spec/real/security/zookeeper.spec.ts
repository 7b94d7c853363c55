import type { ConnectorConfig } from '../../../lib';
import { lostSessions } from '../../support/checker/excuses';
import { certificates } from '../../support/cluster/certificates';
import { HOST } from '../../support/cluster/clusterFiles';
import {
  DIGEST_USERS,
  digestEntry,
  SASL_REQUIRED,
  SecuredZookeeper,
} from '../../support/cluster/SecuredZookeeper';
import { aclOf, useSessions, writeAfterReconnect } from '../../support/cluster/useSessions';
import { FLAWLESS, TestGroup } from '../../support/group/TestGroup';
import { LocalMember, sessionOf } from '../../support/members/LocalMember';
import { FaultProxy, passBytes, type Carrier } from '../../support/proxy/FaultProxy';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { waitFor } from '../../support/waitFor';

const SET_ACL = { 'zookeeper.set.acl': true } as const;
const SASL_OP = 'op 102';
/** For failures that last until the timeout. */
const SHORT_WAIT = { 'zookeeper.connection.timeout.ms': 6000 };
/** Longer than a test may take, for failures that must not wait for the timeout. */
const ENDLESS_WAIT = { 'zookeeper.connection.timeout.ms': 3_600_000 };

const { open, failureOf, fired } = useSessions();
let server: SecuredZookeeper;
let login: Partial<ConnectorConfig>;

function useServer(options: Parameters<typeof SecuredZookeeper.start>[0]): void {
  beforeAll(async () => {
    server = await SecuredZookeeper.start({ login: DIGEST_USERS, ...options });
    login = { ...(await server.login(digestEntry('app'))), ...SET_ACL };
  });
  afterAll(() => server[Symbol.asyncDispose]());
}

function itLogsIn(rejection: string): void {
  it.each(['latin', 'unicode'] as const)(
    'accepts the user with a %s password, who cannot change the nodes of others',
    async (user) => {
      const owner = await open({ ...server.plain, ...login });
      await owner.create(`/${user}`, null, 'ephemeral');
      const other = await open({ ...server.plain, ...(await server.login(digestEntry(user))) });
      expect(await other.read(`/${user}`)).not.toBeNull();
      await expect(other.write(`/${user}`, Buffer.from('x'))).rejects.toMatchObject({ code: 'NO_AUTH' });
    },
  );

  it('rejects a wrong password, and the error says where to correct it', async () => {
    const wrong = await server.login(digestEntry('app', 'wrong-secret'));
    const failure = await failureOf({ ...server.plain, ...wrong, ...ENDLESS_WAIT });
    expect(failure).toMatch(new RegExp(`^NO_AUTH: .*${rejection}.*java.security.auth.login.config`));
    expect(failure).not.toContain('secret');
  });

  it.each([1, 2])(
    'gets a new login after a cut connection, and after a cut in step %i of that login',
    async (step) => {
      await using tap = await ZookeeperTap.start(server.cluster);
      const session = await open({ 'zookeeper.connect': tap.connectString, ...login });
      await session.exists('/watched', { watch: true });
      const result = await writeAfterReconnect(session, async () => {
        let steps = 0;
        const hold = tap.hold(({ op }) => op === SASL_OP && ++steps === step);
        tap.proxy.cut();
        await hold.held;
        tap.proxy.cut();
      });
      expect(result).toBe('written');
      await session.create('/watched', null, 'ephemeral');
      await waitFor(() => fired.includes('/watched'), { description: 'the watch' });
      await session.close();
    },
  );

  it('removes the nodes of a lost session whose logins keep failing', async () => {
    await using tap = await ZookeeperTap.start(server.cluster);
    const observer = await open({ ...server.plain, ...login });
    const timeouts = { 'zookeeper.session.timeout.ms': 6000, ...ENDLESS_WAIT };
    const session = await open({ 'zookeeper.connect': tap.connectString, ...login, ...timeouts });
    await session.create('/owner', null, 'ephemeral');
    tap.hold(({ op }) => {
      if (op === SASL_OP) tap.proxy.cut();
      return false;
    });
    tap.proxy.cut();
    await waitFor(async () => (await observer.exists('/owner')) === null, {
      description: 'the removal',
      intervalMs: 200,
    });
    expect(session.state).toBe('lost');
  });
}

describe('ZooKeeper 3.8 with TLS and optional SASL', () => {
  let tls: Partial<ConnectorConfig>;
  useServer({ kafka: '3.9.1', brokers: 1, certificate: 'server' });
  beforeAll(async () => {
    tls = await server.tls();
  });

  it('serves a group whose nodes belong to its identities, through a lost connection and an expired session', async () => {
    await using group = await TestGroup.on(server.cluster, { load: true });
    const member = await group.join({
      properties: { ...tls, ...login, 'zookeeper.session.timeout.ms': 30_000 },
    });
    await group.settle();
    const first = sessionOf(member);
    await server.cluster.dropConnection(first);
    await group.until('a new connection', () => member.eventsOf('session:connected').length > 1);
    expect(sessionOf(member)).toBe(first);
    await server.cluster.expireSession(first);
    await group.until('a new session', () => sessionOf(member) !== first);
    await group.settle();
    group.excuse(lostSessions(member));
    expect(await group.end()).toEqual(FLAWLESS);
    await group.untilStored();
    expect(await aclOf(server.cluster, `/consumers/${group.name}/offsets/${group.topic}/0`)).toEqual([
      'sasl app: 31',
      'world anyone: 1',
      'x509 CN=client of the specs: 31',
    ]);
  });

  it('makes the start of a member with a wrong password fail', async () => {
    const properties = { ...tls, ...(await server.login(digestEntry('app', 'wrong'))), ...ENDLESS_WAIT };
    const { zookeeperConnect } = server.cluster;
    const starting = LocalMember.start({ zookeeperConnect, group: 'g', topics: { t: 1 }, properties });
    await expect(starting).rejects.toMatchObject({ code: 'NO_AUTH' });
  });

  it('protects nodes with a client certificate alone', async () => {
    const session = await open({ ...tls, ...SET_ACL });
    const result = await writeAfterReconnect(session, () => server.cluster.dropConnection(session.id));
    expect(result).toBe('written');
  });

  it('is found by the search for a server, while an attempt hangs', async () => {
    await using proxy = await FaultProxy.to({ host: HOST, port: server.tlsPort }, hangFirstConnection());
    const session = await open({
      ...tls,
      'zookeeper.connect': `localhost:${proxy.port}`,
      'zookeeper.session.timeout.ms': 3_600_000,
    });
    expect(session.state).toBe('connected');
    await session.close();
  });

  it('is reached at an IPv6 address', async () => {
    // Unlike ::1, this address exists in containers without an IPv6 network.
    const connect = server.cluster.zookeeperConnect.replace(HOST, `[::ffff:${HOST}]`);
    const session = await open({ 'zookeeper.connect': connect, ...login });
    const result = await writeAfterReconnect(session, () => server.cluster.dropConnection(session.id));
    expect(result).toBe('written');
  });

  it('names the setting if the port has no TLS', async () => {
    expect(await failureOf({ ...tls, ...server.plain, ...SHORT_WAIT })).toMatch(
      /^ZOOKEEPER_UNREACHABLE: .*zookeeper.ssl.client.enable=true.*secureClientPort/,
    );
  });

  it('names the setting if the port requires TLS', async () => {
    expect(await failureOf({ 'zookeeper.connect': tls['zookeeper.connect'], ...SHORT_WAIT })).toMatch(
      /^ZOOKEEPER_UNREACHABLE: .*requires TLS. set zookeeper.ssl.client.enable=true/,
    );
  });

  it.each(['TLSv1.2', 'TLSv1.2,TLSv1.3'])(
    'names the setting if the client certificate is missing, with %s',
    async (versions) => {
      const without = {
        'zookeeper.ssl.keystore.location': undefined,
        'zookeeper.ssl.keystore.password': undefined,
      };
      expect(await failureOf({ ...tls, ...without, 'zookeeper.ssl.enabled.protocols': versions })).toMatch(
        /^NO_AUTH: .*zookeeper.ssl.keystore.location/,
      );
    },
  );
});

describe('ZooKeeper 3.8 that requires SASL, with a certificate for another host', () => {
  const ANY_NAME = { 'zookeeper.ssl.endpoint.identification.algorithm': '' };
  useServer({ kafka: '3.9.1', certificate: 'elsewhere', zookeeperProperties: SASL_REQUIRED });

  itLogsIn('it rejects the DIGEST-MD5 login');

  it('rejects a client without a login, and the error says how to add one', async () => {
    expect(await failureOf({ ...server.plain, ...ENDLESS_WAIT })).toMatch(
      /^NO_AUTH: .*requires clients to log in.*java.security.auth.login.config/,
    );
  });

  it('is rejected because of its name', async () => {
    expect(await failureOf({ ...(await server.tls()), ...login, ...ENDLESS_WAIT })).toMatch(
      /^NO_AUTH: .*zookeeper.ssl.endpoint.identification.algorithm/,
    );
  });

  it('is rejected if its issuer is not trusted, even without the check of its name', async () => {
    const trust = { 'zookeeper.ssl.truststore.location': (await certificates()).stranger };
    expect(await failureOf({ ...(await server.tls()), ...login, ...ANY_NAME, ...trust })).toMatch(
      /^NO_AUTH: .*not trusted.*zookeeper.ssl.truststore.location/,
    );
  });

  it('closes a session that has no connection, over a new one with TLS and a login', async () => {
    await using proxy = await FaultProxy.to({ host: HOST, port: server.tlsPort });
    const settings = { ...(await server.tls()), ...login, ...ANY_NAME };
    const observer = await open(settings);
    // The session outlasts the wait below unless it is closed.
    const old = await open({
      ...settings,
      'zookeeper.connect': proxy.address,
      'zookeeper.session.timeout.ms': 60_000,
    });
    await old.create('/old', null, 'ephemeral');
    await proxy.refuse();
    await waitFor(() => old.state === 'suspended', { description: 'the end of the connection' });
    old.end();
    expect(await observer.exists('/old')).not.toBeNull();
    await proxy.accept();
    await waitFor(async () => (await observer.exists('/old')) === null, { description: 'the removal' });
  });
});

describe('ZooKeeper 3.4 with SASL', () => {
  useServer({ kafka: '0.8.2.2' });

  itLogsIn('it closed the connection during the login');
});

function hangFirstConnection(): Carrier {
  let count = 0;
  return (link) => {
    link.isMuted = ++count === 1;
    passBytes(link);
  };
}
