import { once } from 'node:events';
import { readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { basename } from 'node:path';
import { createServer, type TlsOptions } from 'node:tls';

import { errorCode } from '../../../../lib/common/errorText';
import { silentLogger } from '../../../../lib/common/logger';
import { setUpClient } from '../../../../lib/setUpClient';
import type { EmbeddedCluster } from '../../../../lib/testing';
import { openServerSocket } from '../../../../lib/zookeeper/serverSocket';
import { startCluster } from '../../../support/cluster/startCluster';
import { exceptOnWindows } from '../../../support/exceptOnWindows';
import { CA, CLIENT_CA, SERVER } from '../../kafka/support/tlsFixtures';
import { certificateBag, keyBag, pkcs12File } from '../support/pkcs12Files';
import { resolveTls, type GivenSettings } from '../support/securitySettings';
import { fixture, StoreFiles } from '../support/tlsFixtures';

const files = new StoreFiles();
const unusual = (name: string): string => fixture(`../unusual-tls/${name}.pem`);
const serverWith = (name: string): TlsOptions => ({ key: fixture('server.key'), cert: unusual(name) });
const MUTUAL: TlsOptions = { ...SERVER, ca: CLIENT_CA, requestCert: true, rejectUnauthorized: true };
const CLIENT = fixture('client.key') + fixture('client.pem');
const LEFTOVER = fixture('other.key') + unusual('leftover');

type Peer = 'broker' | 'zookeeper';

let cluster: EmbeddedCluster;

beforeAll(async () => {
  cluster = await startCluster({ kafka: '1.1' });
});

afterAll(async () => {
  await cluster.stop();
  files.remove();
});

interface Front extends Disposable {
  readonly port: number;
  /** The server name of each accepted connection. */
  readonly names: unknown[];
  readonly attempts: () => number;
}

/** Adds TLS to a server of the cluster. */
async function frontOf(peer: Peer, options: TlsOptions): Promise<Front> {
  const address = peer === 'broker' ? cluster.bootstrapServers : cluster.zookeeperConnect;
  const names: unknown[] = [];
  const sockets: Socket[] = [];
  const server = createServer(options, (socket) => {
    names.push(Reflect.get(socket, 'servername'));
    const back = connect(Number(/:(\d+)/.exec(address)?.[1]), '127.0.0.1').on('error', () =>
      socket.destroy(),
    );
    socket.on('error', () => undefined).on('close', () => back.destroy());
    socket.pipe(back).pipe(socket);
  }).on('connection', (socket: Socket) => sockets.push(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    names,
    attempts: () => sockets.length,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** @param tls - under the names that they have for brokers */
function clientOf(
  peer: Peer,
  { port }: Front,
  tls: GivenSettings,
): { visit(): Promise<void>; warnings: string[] } {
  const prefix = (name: string): string =>
    peer === 'zookeeper' && name.startsWith('ssl') ? 'zookeeper.' : '';
  const warnings: string[] = [];
  const client = setUpClient(
    {
      'group.id': 'g',
      'zookeeper.connect': `127.0.0.1:${port}`,
      ...(peer === 'broker' ? { 'security.protocol': 'SSL' } : { 'zookeeper.ssl.client.enable': true }),
      ...Object.fromEntries(Object.entries(tls).map(([name, value]) => [prefix(name) + name, value])),
    },
    { logger: { ...silentLogger, warn: (text: string) => warnings.push(text) } },
  );
  const { signal } = new AbortController();
  const ignore = (): void => undefined;
  return {
    warnings,
    async visit() {
      if (peer === 'broker') {
        (await client.connect({ host: '127.0.0.1', port }, signal)).close();
        return;
      }
      const options = { logger: silentLogger, signal, onWatch: ignore, onState: ignore };
      await (await client.openSession(options, null)).close();
    },
  };
}

/** Connects to the front as if it were this host, which is never looked up. */
async function handshake(host: string, { port }: Front, settings: GivenSettings): Promise<string> {
  const { tls } = resolveTls(settings).security;
  const socket = openServerSocket({ host, port, address: '127.0.0.1' }, { tls }, () => socket.end());
  return once(socket.resume(), 'close').then(
    () => 'accepted',
    (error: unknown) => String(errorCode(error)),
  );
}

describe('the server name in a handshake', () => {
  it.each([
    ['b1.kafka.test', 'b1.kafka.test'],
    ['b1.kafka.test.', 'b1.kafka.test'],
    ['kafka', 'kafka'],
    ['kafka_1', false],
    ['shop_kafka.test', false],
    ['kafka-.test', false],
    ['127.0.0.1', false],
  ])('of %s is %s', async (host, name) => {
    using front = await frontOf('zookeeper', SERVER);
    await handshake(host, front, {
      'ssl.truststore.certificates': CA,
      'ssl.endpoint.identification.algorithm': '',
    });
    expect(front.names).toEqual([name]);
  });

  it('is checked against the certificate even if it is not sent', async () => {
    using front = await frontOf('zookeeper', SERVER);
    const trust = { 'ssl.truststore.certificates': CA };
    expect(await handshake('kafka_1', front, trust)).toBe('ERR_TLS_CERT_ALTNAME_INVALID');
    expect(await handshake('localhost.', front, trust)).toBe('accepted');
  });
});

describe('a certificate of a private authority', () => {
  it.each([
    ['b1.kafka', 'accepted'],
    ['B1.Kafka.', 'accepted'],
    ['b1.pods.test', 'accepted'],
    ...['kafka', 'a.b1.kafka', 'b1.other', 'c1.pods.test'].map((host) => [
      host,
      'ERR_TLS_CERT_ALTNAME_INVALID',
    ]),
  ])('with wildcards is checked against the host %s: %s', async (host, result) => {
    using front = await frontOf('zookeeper', serverWith('wildcard'));
    expect(await handshake(host, front, { 'ssl.truststore.certificates': unusual('ca') })).toBe(result);
  });

  it.each([
    ['alone', ''],
    ['with the authority', unusual('expired-ca')],
  ])('is accepted if only the trusted authority has expired, sent %s', async (_name, issuer) => {
    using front = await frontOf('zookeeper', {
      key: fixture('server.key'),
      cert: unusual('of-expired-ca') + issuer,
    });
    const trust = { 'ssl.truststore.certificates': unusual('expired-ca') };
    expect(await handshake('localhost', front, trust)).toBe('accepted');
    expect(resolveTls(trust).warnings).toEqual([
      expect.stringContaining('expired certificate: "CN=test only expired-ca"'),
    ]);
  });

  it('is still rejected if the trust store has only an unrelated, expired authority', async () => {
    using front = await frontOf('zookeeper', serverWith('wildcard'));
    const trust = { 'ssl.truststore.certificates': unusual('expired-ca') };
    expect(await handshake('b1.kafka', front, trust)).toMatch(/^UNABLE_TO_/);
  });
});

describe.each([
  ['broker', 'BROKER_ERROR'],
  ['zookeeper', 'NO_AUTH'],
] as const)('TLS to a %s', (peer, refusal) => {
  const trust = { 'ssl.truststore.location': files.text(CA) };

  it('fails at once if the certificate is signed with SHA-1', async () => {
    using front = await frontOf(peer, { ...serverWith('sha1'), ciphers: 'DEFAULT@SECLEVEL=0' });
    const visit = clientOf(peer, front, { 'ssl.truststore.location': files.text(unusual('ca')) }).visit();
    await expect(visit).rejects.toMatchObject({ code: refusal });
    await expect(visit).rejects.toThrow('signed with SHA-1');
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)(
    'finds the accepted key among several with %s, and reuses it for the next connection',
    async (maxVersion) => {
      using front = await frontOf(peer, { ...MUTUAL, maxVersion });
      const store = pkcs12File([
        ...[keyBag('other.key'), certificateBag('../unusual-tls/leftover.pem')],
        ...[keyBag('client.key'), certificateBag('client.pem')],
      ]);
      const client = clientOf(peer, front, { ...trust, 'ssl.keystore.location': files.bytes(store) });
      await client.visit();
      const before = front.attempts();
      await client.visit();
      expect(front.attempts()).toBe(before + 1);
    },
  );

  // By default, Windows lets only administrators create symbolic links.
  exceptOnWindows(() => {
    it('reloads the key store and its password when a symlink points to a new file', async () => {
      using front = await frontOf(peer, MUTUAL);
      const link = `${files.text('')}.link`;
      symlinkSync(files.text(LEFTOVER), link);
      const password = files.text('old-secret');
      const client = clientOf(peer, front, {
        ...trust,
        'config.providers': 'dir',
        'config.providers.dir.class': 'org.apache.kafka.common.config.provider.DirectoryConfigProvider',
        'ssl.keystore.location': link,
        [peer === 'broker' ? 'ssl.key.password' : 'ssl.keystore.password']:
          `\${dir:${files.folder}:${basename(password)}}`,
      });
      writeFileSync(password, 'key-secret');
      symlinkSync(files.text(fixture('client-encrypted.key'), fixture('client.pem')), `${link}.new`);
      renameSync(`${link}.new`, link);
      await client.visit();
      expect(front.names).toHaveLength(1);
    });
  });

  it('uses a trust store that has changed', async () => {
    using front = await frontOf(peer, SERVER);
    const path = files.text(CLIENT_CA);
    const client = clientOf(peer, front, { 'ssl.truststore.location': path });
    await expect(client.visit()).rejects.toMatchObject({ code: refusal });
    writeFileSync(path, readFileSync(path, 'utf8') + CA);
    await client.visit();
    expect(client.warnings).toEqual([]);
  });

  it('keeps the old key if the key store becomes unreadable, and warns once per change', async () => {
    using front = await frontOf(peer, MUTUAL);
    const path = files.text(CLIENT);
    const client = clientOf(peer, front, { ...trust, 'ssl.keystore.location': path });
    writeFileSync(path, CLIENT.slice(0, 100));
    await client.visit();
    await client.visit();
    rmSync(path);
    await client.visit();
    expect(client.warnings).toEqual([
      expect.stringMatching(/^The previous certificates and keys stay in use.*is incomplete/),
      expect.stringContaining('the file does not exist'),
    ]);
  });
});
