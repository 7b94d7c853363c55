import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

import type { ConnectorConfig } from '../../../lib';
import { kerberosLogin } from '../../../lib/security/sasl/kerberosLogin';
import { clientProfile, Kdc } from '../../support/kerberos/Kdc';
import { LocalMember } from '../../support/members/LocalMember';
import { waitFor } from '../../support/waitFor';
import { kerberosBrokers, LIFETIME_MS, ping, type SaslBrokers } from '../support/saslBrokers';
import { newGroup, NO_FLAWS, readAll, refusalOf, startMember } from '../support/securedReaders';

const KERBEROS = { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.kerberos.service.name': 'kafka' } as const;

let kdc: Kdc;
let brokers: SaslBrokers;

const children: ChildProcess[] = [];
const noteChild = (message: unknown): void =>
  void children.push((message as { process: ChildProcess }).process);
const loginProcesses = (): ChildProcess[] =>
  children.filter(
    ({ spawnfile, exitCode, signalCode }) =>
      spawnfile === process.execPath && (exitCode ?? signalCode) === null,
  );
const loginProcessesEnd = (): Promise<true> =>
  waitFor(() => loginProcesses().length === 0, { description: 'the end of all login processes' });

async function asUser(name: string): Promise<Partial<ConnectorConfig>> {
  return { ...KERBEROS, 'sasl.jaas.config': await kdc.loginModule(name) };
}

function withOptions(options: string): Partial<ConnectorConfig> {
  return {
    ...KERBEROS,
    'sasl.jaas.config': `com.sun.security.auth.module.Krb5LoginModule required ${options};`,
  };
}

function setEnvironment(variables: NodeJS.ProcessEnv): void {
  jest.replaceProperty(process, 'env', { ...process.env, ...variables });
}

beforeAll(async () => {
  kdc = await Kdc.start();
  subscribe('child_process', noteChild);
});

afterEach(async () => {
  jest.restoreAllMocks();
  await loginProcessesEnd();
});

afterAll(async () => {
  unsubscribe('child_process', noteChild);
  await kdc.stop();
});

describe.each(['0.9.0.1', '0.10.2.2', '3.9.1'])('with Kerberos and Kafka %s', (kafka) => {
  beforeAll(async () => {
    brokers = await kerberosBrokers(kafka, kdc);
  });

  afterAll(() => brokers.cluster.stop());

  it('a member of a ZooKeeper group reads everything with sasl.jaas.config', async () => {
    await using member = await startMember(brokers.cluster, newGroup(), await asUser('app'));
    await expect(readAll(brokers.produced, [member])).resolves.toEqual(NO_FLAWS);
  });

  it('a member of a coordinator group reads everything with a JAAS file', async () => {
    const file = await kdc.file('client.conf', `KafkaClient {\n  ${await kdc.loginModule('app')}\n};\n`);
    const settings = { ...KERBEROS, ...brokers.coordinated, 'java.security.auth.login.config': file };
    await using member = await startMember(brokers.cluster, newGroup(), settings);
    await expect(readAll(brokers.produced, [member])).resolves.toEqual(NO_FLAWS);
  });

  it('a member with a ticket for another service does not start', async () => {
    await kdc.keytab('other/localhost');
    const settings = { ...(await asUser('app')), 'sasl.kerberos.service.name': 'other' };
    expect(await refusalOf(brokers.cluster, settings)).toMatch(
      /rejects principal "app@EXAMPLE.COM".*sasl\.kerberos\.service\.name/,
    );
  });
});

describe('A Kerberos login', () => {
  beforeAll(async () => {
    brokers = await kerberosBrokers('3.9.1', kdc, { 'connections.max.reauth.ms': String(LIFETIME_MS) });
  });

  afterAll(() => brokers.cluster.stop());

  const ticketsOf = (name: string): number => kdc.log.split(` ${name}@EXAMPLE.COM for krbtgt/`).length - 1;

  it('uses the tickets of kinit, from the login module or from the environment', async () => {
    const cache = await kdc.ticketCache('person');
    using named = await brokers.client(withOptions(`useTicketCache=true ticketCache="${cache}"`))();
    setEnvironment({ KRB5CCNAME: cache });
    using found = await brokers.client(KERBEROS)();
    expect([await ping(named), await ping(found)]).toEqual([[], []]);
  });

  it('shares a ticket among the connections of a client, but not with another client', async () => {
    const [one, two] = [brokers.client(await asUser('one')), brokers.client(await asUser('two'))];
    const connections = await Promise.all([one(), two(), one(), two()]);
    expect(loginProcesses()).toHaveLength(2);
    for (const connection of connections) connection.close();
    expect([ticketsOf('one'), ticketsOf('two')]).toEqual([1, 1]);
  });

  it('is renewed on the same connection after its ticket has expired, without kinit', async () => {
    const settings = await asUser('brief');
    await kdc.administer('modprinc', '-maxlife', `${LIFETIME_MS / 1000} seconds`, 'brief');
    setEnvironment({ PATH: '' });
    using connection = await brokers.client(settings)();
    const before = ticketsOf('brief');
    await delay(LIFETIME_MS + 1000);
    expect(await ping(connection)).toEqual([]);
    expect(ticketsOf('brief')).toBeGreaterThan(before);
  });

  it('works again after its child process was killed', async () => {
    const connect = brokers.client(await asUser('app'));
    using before = await connect();
    for (const child of loginProcesses()) child.kill('SIGKILL');
    await loginProcessesEnd();
    using after = await connect();
    expect([await ping(before), await ping(after)]).toEqual([[], []]);
  });

  it('fails without a ticket', async () => {
    expect(await refusalOf(brokers.cluster, KERBEROS)).toMatch(/No Kerberos credentials available.*klist/);
  });

  it('names the principal of the broker if the KDC does not know it', async () => {
    const settings = { ...(await asUser('app')), 'sasl.kerberos.service.name': 'unknown' };
    expect(await refusalOf(brokers.cluster, settings)).toContain('unknown/localhost@EXAMPLE.COM not found');
  });

  it('says how to install the package if it is missing', async () => {
    setEnvironment({ NODE_PATH: '' });
    expect(await refusalOf(brokers.cluster, await asUser('app'))).toContain('"npm install kerberos"');
  });

  it.each(['', 'not a token'])('does not trust a server that responds with %j', async (response) => {
    const closing = new AbortController();
    const login = kerberosLogin('kafka', { keytab: await kdc.keytab('app') });
    const exchange = login.exchange({ host: 'localhost', port: 9092, signal: closing.signal });
    await exchange.next(null);
    await expect(exchange.next(Buffer.from(response)).finally(() => closing.abort())).rejects.toThrow(
      'could not be verified',
    );
  });

  it('ends at shutdown while the KDC is silent', async () => {
    const silent = createServer().listen(0, '127.0.0.1').unref();
    await once(silent, 'listening');
    setEnvironment({
      KRB5_CONFIG: await kdc.file('silent.conf', clientProfile((silent.address() as AddressInfo).port)),
    });
    const { zookeeperConnect } = brokers.cluster;
    await using member = new LocalMember({
      zookeeperConnect,
      group: newGroup(),
      topics: { orders: 1 },
      properties: await asUser('app'),
    });
    const starting = member.connector.createMessageStreams(member.topics);
    const [socket] = (await once(silent, 'connection')) as [Socket];
    await member.connector.shutdown();
    const survivors = loginProcesses().filter(({ killed }) => !killed);
    socket.destroy();
    silent.close();
    expect(survivors).toHaveLength(0);
    await starting;
    expect(member.eventsOf('rebalance:started')).toEqual([]);
  });
});
