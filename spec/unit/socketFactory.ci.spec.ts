import dns from 'node:dns';
import { once } from 'node:events';
import { connect, Socket, type AddressInfo } from 'node:net';
import path from 'node:path';
import { createServer, type Server } from 'node:tls';

import { decoders, ZookeeperConsumerConnector, type SocketFactory } from '../../lib';
import { GroupAdmin } from '../../lib/admin';
import { silentLogger } from '../../lib/common/logger';
import { setUpClient } from '../../lib/setUpClient';
import type { EmbeddedCluster } from '../../lib/testing';
import { startCluster } from '../support/cluster/startCluster';
import { SocksProxy } from '../support/proxy/SocksProxy';
import { waitFor } from '../support/waitFor';
import { fixture } from './config/support/tlsFixtures';

/** For *.kafka.invalid. */
const CERTIFICATE = fixture('../unusual-tls/proxied.pem');
const TLS = {
  'security.protocol': 'SSL',
  'ssl.truststore.certificates': CERTIFICATE,
  'zookeeper.ssl.client.enable': true,
  'zookeeper.ssl.truststore.location': path.join(__dirname, '../fixtures/unusual-tls/proxied.pem'),
} as const;
const PORT = 9000;
const ZOOKEEPER = `zookeeper.kafka.invalid:${PORT}`;
const brokerAt = (id: number): string => `broker${id}.kafka.invalid:${PORT}`;
const ignore = (): void => undefined;

let cluster: EmbeddedCluster;
let proxy: SocksProxy;
const fronts: Server[] = [];

beforeEach(async () => {
  proxy = await SocksProxy.start();
  cluster = await startCluster({
    brokers: 2,
    topics: { orders: 2 },
    brokerProperties: ({ id }) => ({ 'advertised.listeners': `PLAINTEXT://${brokerAt(id)}` }),
  });
  for (const { id, port } of cluster.brokers) proxy.routes.set(brokerAt(id), port);
  for (const { port } of cluster.zookeeperServers) proxy.routes.set(ZOOKEEPER, port);
});

afterEach(async () => {
  jest.restoreAllMocks();
  try {
    await waitFor(() => proxy.opened.every(({ destroyed }) => destroyed), {
      description: 'all sockets to be closed',
    });
  } finally {
    proxy[Symbol.dispose]();
    for (const front of fronts.splice(0)) front.close();
    await cluster.stop();
  }
});

/** Puts TLS between the proxy and each server. */
async function requireTls(): Promise<void> {
  for (const [name, port] of proxy.routes) {
    const front = createServer({ key: fixture('server.key'), cert: CERTIFICATE, noDelay: true }, (socket) => {
      const back = connect(port, '127.0.0.1').on('error', () => socket.destroy());
      socket.on('error', ignore).on('close', () => back.destroy());
      socket.pipe(back).pipe(socket);
    });
    fronts.push(front);
    await once(front.listen(0, '127.0.0.1'), 'listening');
    proxy.routes.set(name, (front.address() as AddressInfo).port);
  }
}

describe.each([false, true])('through a SOCKS proxy, with TLS: %s', (hasTls) => {
  it('a connector reads and reconnects, and GroupAdmin sees its commits, without looking up a name', async () => {
    if (hasTls) await requireTls();
    const lookup = jest.spyOn(dns, 'lookup');
    // Embedded brokers register no TLS listener in ZooKeeper.
    const settings = hasTls
      ? ({ ...TLS, 'group.membership': 'coordinator', 'bootstrap.servers': brokerAt(1) } as const)
      : { 'zookeeper.connect': ZOOKEEPER };
    const options = { socketFactory: proxy.socketFactory, logger: null };
    await using connector = new ZookeeperConsumerConnector(
      { ...settings, 'group.id': 'g', 'auto.offset.reset': 'smallest' },
      options,
    );
    const streams = await connector.createMessageStreams({ orders: 1 }, { valueDecoder: decoders.utf8 });
    const read: unknown[] = [];
    const reading = streams.get('orders')?.[0]?.forEach(({ value }) => void read.push(value));
    const deliver = async (value: string): Promise<void> => {
      cluster.produce(
        'orders',
        [0, 1].map((partition) => ({ partition, value })),
      );
      await waitFor(() => read.length >= 2, { description: 'a message from each broker' });
      expect(read.splice(0)).toEqual([value, value]);
    };
    await deliver('in many chunks '.repeat(20_000));
    proxy.dropAll();
    await deliver('on new connections');
    await connector.commitOffsets();
    await connector.shutdown();
    await reading;
    cluster.produce('orders', ['unread']);
    expect(String((await new GroupAdmin(settings, options).describeGroup('g')).lag)).toBe('1');
    expect(proxy.asked.size).toBe(hasTls ? 2 : 3);
    expect(lookup).not.toHaveBeenCalled();
  });
});

/** Opens a connection or a session, and closes it. */
async function visit(
  host: string,
  socketFactory: SocketFactory,
  settings: object = {},
  signal = new AbortController().signal,
): Promise<void> {
  const client = setUpClient(
    { 'group.id': 'g', 'zookeeper.connect': `${host}:${PORT}`, ...settings },
    { socketFactory, logger: null },
  );
  const options = { logger: silentLogger, signal, onWatch: ignore, onState: ignore };
  if (host.startsWith('broker')) (await client.connect({ host, port: PORT }, signal)).close();
  else await (await client.openSession(options, null)).close();
}

describe.each(['broker1', 'zookeeper'])('a socketFactory for %s', (name) => {
  const host = `${name}.kafka.invalid`;
  const localPort = (): number => proxy.routes.get(`${host}:${PORT}`) ?? 0;
  const impatient = { 'zookeeper.connection.timeout.ms': 100 };

  it('may return a socket that is still connecting', async () => {
    await expect(visit(host, () => connect(localPort(), '127.0.0.1'))).resolves.toBeUndefined();
  });

  it('gets TLS on top, which checks the name that it was given', async () => {
    await requireTls();
    await visit(host, proxy.socketFactory, TLS);
    proxy.routes.set(`${name}.other.invalid:${PORT}`, localPort());
    await expect(visit(`${name}.other.invalid`, proxy.socketFactory, TLS)).rejects.toThrow(
      'certificate is for another host',
    );
  });

  it.each<[string, () => unknown]>([
    ['no tunnel', () => Promise.reject(new Error('no tunnel'))],
    ['it must return a net.Socket', ignore],
    ['broken at once', () => new Socket().destroy(new Error('broken at once'))],
  ])('is named in the error: %s', async (why, factory) => {
    await expect(visit(host, factory as SocketFactory, impatient)).rejects.toMatchObject({
      retriable: true,
      message: expect.stringContaining(`socketFactory failed: ${why}`) as string,
    });
  });

  it('has a very long error shortened', async () => {
    const visiting = visit(host, () => Promise.reject(new Error('x'.repeat(5_000))), impatient);
    await expect(visiting).rejects.toThrow(/socketFactory failed: x{1000}\.{3} \(5000 characters\)/);
  });

  it.each(['a timeout', 'an abort'])('is told of %s, and its late socket is destroyed', async (end) => {
    const stop = new AbortController();
    const late: Socket[] = [];
    const factory: SocketFactory = async ({ signal }) => {
      const socket = new Socket();
      late.push(socket);
      if (end === 'an abort') setImmediate(() => stop.abort());
      await once(signal, 'abort');
      return socket;
    };
    const settings =
      end === 'a timeout' ? { ...impatient, 'socket.timeout.ms': 100, 'fetch.wait.max.ms': 10 } : {};
    await expect(visit(host, factory, settings, stop.signal)).rejects.toBeDefined();
    expect(late).not.toEqual([]);
    await waitFor(() => late.every(({ destroyed }) => destroyed), { description: 'no socket to be left' });
  });
});

it('ZooKeeper is tried again if the factory throws, and probed through it while it hangs', async () => {
  const factory = jest
    .fn(proxy.socketFactory)
    .mockImplementationOnce(() => {
      throw new Error('no tunnel');
    })
    .mockReturnValueOnce(new Promise(ignore));
  const patient = { 'zookeeper.connection.timeout.ms': 60_000, 'zookeeper.session.timeout.ms': 60_000 };
  await visit('zookeeper.kafka.invalid', factory, patient);
  // The third call is a probe.
  expect(factory.mock.calls.length).toBeGreaterThanOrEqual(4);
});
