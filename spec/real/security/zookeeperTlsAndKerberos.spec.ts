import { DIGEST_USERS, digestEntry, SecuredZookeeper } from '../../support/cluster/SecuredZookeeper';
import { useSessions, writeAfterReconnect } from '../../support/cluster/useSessions';
import { Kdc } from '../../support/kerberos/Kdc';

const SET_ACL = { 'zookeeper.set.acl': true };

const { open, failureOf } = useSessions();
let kdc: Kdc;

beforeAll(async () => {
  kdc = await Kdc.start();
  await kdc.keytab('zookeeper/localhost');
});

afterAll(() => kdc.stop());

describe.each([
  { kafka: '0.8.2.2', hasTls: false },
  { kafka: '2.8.2', hasTls: true },
  { kafka: '3.9.1-zookeeper-3.9.5', hasTls: true },
])('the ZooKeeper of Kafka $kafka (TLS: $hasTls)', ({ kafka, hasTls }) => {
  it.each(['DIGEST-MD5', 'GSSAPI'])('keeps a session with %s when it reconnects', async (mechanism) => {
    const [login, entry] =
      mechanism === 'GSSAPI'
        ? [await kdc.loginModule('zookeeper/localhost'), await kdc.loginModule('app')]
        : [DIGEST_USERS, digestEntry('app')];
    await using server = await SecuredZookeeper.start({
      kafka,
      login,
      jvmFlags: [kdc.jvmFlag],
      ...(hasTls && { certificate: 'server' }),
      // So that the login is the only identity. FIPS mode excludes DIGEST-MD5.
      zookeeperProperties: { 'ssl.clientAuth': 'none', 'fips-mode': 'false' },
    });
    const session = await open({
      ...(hasTls ? await server.tls() : server.plain),
      ...(await server.login(entry)),
      ...SET_ACL,
    });
    const result = await writeAfterReconnect(session, () => server.cluster.dropConnection(session.id));
    expect(result).toBe('written');
    await session.close();
  });
});

it('logs in at the next server of an ensemble', async () => {
  const login = await kdc.loginModule('zookeeper/localhost');
  await using server = await SecuredZookeeper.start({
    kafka: '3.9.1',
    zookeepers: 3,
    login,
    jvmFlags: [kdc.jvmFlag],
  });
  const session = await open({
    ...server.plain,
    ...(await server.login(await kdc.loginModule('app'))),
    ...SET_ACL,
  });
  const result = await writeAfterReconnect(session, async () => {
    for (const number of [1, 2, 3]) {
      await server.cluster.stopZookeeper(number);
      await session.exists('/');
      await server.cluster.startZookeeper(number);
    }
  });
  expect(result).toBe('written');
  await session.close();
});

it('does not continue without its identity where a server allows failed logins', async () => {
  const zookeeperProperties = { allowSaslFailedClients: 'true' };
  await using server = await SecuredZookeeper.start({
    kafka: '3.9.1',
    login: DIGEST_USERS,
    zookeeperProperties,
  });
  expect(await failureOf({ ...server.plain, ...(await server.login(digestEntry('app', 'wrong'))) })).toMatch(
    /^NO_AUTH: .*it rejects the DIGEST-MD5 login/,
  );
});

it('explains that a server on ::1 uses neither SASL nor client certificates', async () => {
  await using server = await SecuredZookeeper.start({
    kafka: '3.9.1',
    certificate: 'server',
    jvmFlags: ['-Djava.net.preferIPv4Stack=false'],
    zookeeperProperties: { secureClientPortAddress: '::1', 'ssl.clientAuth': 'none' },
  });
  const checked = { ...(await server.tls()), 'zookeeper.connect': `[::1]:${server.tlsPort}` };
  expect(await failureOf(checked)).toMatch(/^NO_AUTH: .*\[::1\]:\d+: .*another host/);
  const tls = { ...checked, 'zookeeper.ssl.endpoint.identification.algorithm': '' };
  for (const entry of [digestEntry('app'), await kdc.loginModule('app')]) {
    expect(await failureOf({ ...server.plain, ...(await server.login(entry)) })).toMatch(
      /^NO_AUTH: .*zookeeper.sasl.client=false/,
    );
  }
  const session = await open({ ...tls, ...SET_ACL });
  await expect(session.create('/mine', null, 'ephemeral')).rejects.toThrow(
    'knows no identity of this client',
  );
  await session.close();
});

it('does not mistake a server with too many TLS connections for one that rejects the certificate', async () => {
  const zookeeperProperties = { maxClientCnxns: '1' };
  await using server = await SecuredZookeeper.start({
    kafka: '3.9.1',
    certificate: 'server',
    zookeeperProperties,
  });
  const tls = await server.tls();
  const session = await open(tls);
  expect(await failureOf({ ...tls, 'zookeeper.connection.timeout.ms': 6000 })).toMatch(
    /^ZOOKEEPER_UNREACHABLE: .*maxClientCnxns/,
  );
  await session.close();
});
