import type { ConnectorConfig } from '../../../lib';
import { certificates } from '../../support/cluster/certificates';
import { HOST } from '../../support/cluster/clusterFiles';
import { SASL_REQUIRED } from '../../support/cluster/SecuredZookeeper';
import { useSessions, writeAfterReconnect } from '../../support/cluster/useSessions';
import { FaultProxy, passBytes, type Carrier } from '../../support/proxy/FaultProxy';
import { ZookeeperTap } from '../../support/proxy/ZookeeperTap';
import { waitFor } from '../../support/waitFor';
import { ENDLESS_WAIT, login, server, useServer } from '../support/digestServer';

const SASL_OP = 'op 102';
/** For failures that last until the timeout. */
const SHORT_WAIT = { 'zookeeper.connection.timeout.ms': 6000 };

const { open, failureOf, fired } = useSessions();

function itLogsInAgain(): void {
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
  useServer({ kafka: '3.9.1', certificate: 'server' });
  beforeAll(async () => {
    tls = await server.tls();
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

  itLogsInAgain();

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

  itLogsInAgain();
});

function hangFirstConnection(): Carrier {
  let count = 0;
  return (link) => {
    link.isMuted = ++count === 1;
    passBytes(link);
  };
}
