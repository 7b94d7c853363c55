import { ConnectorError } from '../../../../lib/common/errors';
import { HostAddresses } from '../../../../lib/common/HostAddresses';
import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../../../lib/kafka/connection/BrokerConnection';
import { throughAnyAddress } from '../../../../lib/kafka/connection/throughAnyAddress';
import { ADDRESSES, AddressProxies } from '../../../support/names/AddressProxies';
import { StandInResolver, type StandInName } from '../../../support/names/StandInResolver';
import { waitFor } from '../../../support/waitFor';
import { failureOf } from '../support/failureOf';
import { API_VERSIONS, FakeBroker, frame, modern } from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';
import { listener, optionsFor, WRONG_PASSWORD } from '../support/logIn';
import { SASL_HANDSHAKE } from '../support/saslListener';
import { SERVER, tlsSecurity } from '../support/tlsFixtures';

/** The name in the certificate. */
const HOST = 'localhost';
const HEARTBEAT = 12;

let resolver: StandInResolver;
let name: StandInName;
let addresses: HostAddresses;

beforeEach(() => {
  resolver = new StandInResolver();
  name = resolver.add(HOST, ADDRESSES);
  addresses = new HostAddresses();
});

afterEach(() => resolver[Symbol.dispose]());

async function connect(
  { port }: { readonly port: number },
  options: Partial<BrokerConnectionOptions> = {},
  host = HOST,
): Promise<void> {
  const all = { clientId: 'spec', timeoutMs: 600_000, maxFrameBytes: 1_000, addresses, ...options };
  (await BrokerConnection.connect({ host, port, registrationVersion: 5 }, all)).close();
}

describe('a broker whose name has several addresses', () => {
  it.each([false, true])(
    'is reached at the one that responds, which then comes first (TLS: %s)',
    async (isTls) => {
      await leavesNothing(async () => {
        await using broker = await FakeBroker.start(modern(), isTls ? SERVER : undefined);
        await using proxies = await AddressProxies.to(broker.endpoint, 'hangs up', 'is silent');
        await connect(proxies, isTls ? { security: tlsSecurity() } : {});
        expect(proxies.accepted).toEqual([1, 1, 1]);
        const [first] = await addresses.of({ host: HOST, port: proxies.port }, new AbortController().signal);
        expect(first?.address).toBe('127.0.0.1');
      });
    },
  );

  it('is reached at an address that has failed at first, while another one stays silent', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern());
      await using silent = await FakeBroker.start(() => undefined);
      let isRestarting = true;
      const port = broker.endpoint.port;
      const connection = await throughAnyAddress(
        { host: HOST, port },
        { addresses, timeoutMs: 600_000 },
        (route) => {
          const wasRestarting = isRestarting;
          if (route.address === '127.0.0.1') isRestarting = false;
          if (route.address === '127.0.0.1' && wasRestarting)
            return Promise.reject(new ConnectorError('BROKER_UNREACHABLE', 'refused'));
          const { endpoint } = route.address === '127.0.0.1' ? broker : silent;
          const options = { clientId: 'spec', timeoutMs: 600_000, maxFrameBytes: 1_000 };
          return BrokerConnection.connect(
            { ...endpoint, registrationVersion: 5 },
            { ...options, ...(route.signal && { signal: route.signal }) },
          );
        },
      );
      connection.close();
      expect(connection.broker.port).toBe(port);
    });
  });

  it('is not used at an address that falls silent just after it has revealed Kafka 0.9', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(({ apiKey, correlationId, socket }) => {
        if (apiKey === API_VERSIONS) return;
        proxies.treatNewConnections('is silent');
        socket.write(frame(correlationId, Buffer.alloc(apiKey === HEARTBEAT ? 2 : 4)));
      });
      await using proxies = await AddressProxies.to(broker.endpoint, 'forwards', 'hangs up', 'hangs up');
      const connection = await BrokerConnection.connect(
        { host: HOST, port: proxies.port, registrationVersion: 2, kafka09: 'likely' },
        { clientId: 'spec', timeoutMs: 600_000, maxFrameBytes: 1_000, addresses },
      );
      connection.close();
      expect(connection.versions.legacy).toBe('0.9');
      expect(connection.ipAddress).not.toBe(ADDRESSES[0]);
    });
  });

  it('must have a certificate for the name, not for the address', async () => {
    resolver.add('other.test', ['127.0.0.1']);
    await using broker = await FakeBroker.start(modern(), SERVER);
    const failure = await failureOf(connect(broker.endpoint, { security: tlsSecurity() }, 'other.test'));
    expect(failure).toMatchObject({ code: 'BROKER_ERROR', cause: { code: 'ERR_TLS_CERT_ALTNAME_INVALID' } });
  });

  it('gets a wrong password only once', async () => {
    await using broker = await FakeBroker.start(listener({ version: 1, mechanism: 'PLAIN' }));
    await using proxies = await AddressProxies.to(broker.endpoint);
    const failure = await failureOf(connect(proxies, optionsFor({ password: WRONG_PASSWORD })));
    expect(failure.code).toBe('BROKER_ERROR');
    expect(broker.requests.filter(({ apiKey }) => apiKey === SASL_HANDSHAKE)).toHaveLength(1);
  });

  it('is reported with the failure of each address', async () => {
    await using proxies = await AddressProxies.to(
      { host: HOST, port: 1 },
      'hangs up',
      'hangs up',
      'hangs up',
    );
    const { message, context } = await failureOf(connect(proxies));
    expect(context.broker).toBe(`${HOST}:${proxies.port}`);
    for (const address of ADDRESSES)
      expect(message).toContain(`broker ${HOST}:${proxies.port} at ${address}: `);
  });
});

describe('the look-up of a broker', () => {
  it('fails for a name that does not exist', async () => {
    await expect(connect({ port: 9092 }, {}, 'none.test')).rejects.toMatchObject({
      code: 'BROKER_UNREACHABLE',
      message: 'cannot connect to broker none.test:9092: getaddrinfo ENOTFOUND none.test',
    });
  });

  it('is not repeated while it runs, although connections give up', async () => {
    name.delayMs = Infinity;
    await leavesNothing(async () => {
      for (let count = 0; count < 3; count += 1)
        await expect(connect({ port: 9092 }, { timeoutMs: 5 })).rejects.toThrow(
          'look-up of its name has not finished',
        );
    });
    expect(name.lookUps).toBe(1);
  });

  it('ends an attempt at the last known address if its late answer has a new one', async () => {
    await using broker = await FakeBroker.start(modern());
    await using proxies = await AddressProxies.to(broker.endpoint);
    name.answer = [ADDRESSES[0]];
    await connect(proxies);

    proxies.become('is silent');
    Object.assign(name, { answer: [ADDRESSES[1]], delayMs: Infinity });
    const connecting = connect(proxies);
    await waitFor(() => proxies.accepted[0] === 2, { description: 'an attempt at the old address' });
    name.release();
    await connecting;
    expect(proxies.accepted).toEqual([2, 1, 0]);
  });
});
