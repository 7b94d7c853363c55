import { getEventListeners } from 'node:events';
import type { Socket } from 'node:net';
import type { SecureVersion, TLSSocket, TlsOptions } from 'node:tls';

import type { ConnectorError } from '../../../../lib/common/errors';
import {
  BrokerConnection,
  type BrokerConnectionOptions,
} from '../../../../lib/kafka/connection/BrokerConnection';
import { PLAINTEXT, type BrokerSecurity } from '../../../../lib/security/connectionSecurity';
import { waitFor } from '../../../support/waitFor';
import { respondWithBlob, blob, blobRequest } from '../support/blob';
import { failureOf } from '../support/failureOf';
import { API_VERSIONS, FakeBroker, modern, type Handler } from '../support/FakeBroker';
import { leavesNothing } from '../support/leavesNothing';
import { RawServer } from '../support/RawServer';
import { CREDENTIALS, MECHANISMS, saslListener } from '../support/saslListener';
import {
  CA,
  CLIENT,
  CLIENT_CA,
  EXPIRED_SERVER,
  LOCALHOST_SERVER,
  SERVER,
  STRANGER,
  tlsSecurity,
  tlsSettings,
} from '../support/tlsFixtures';

const VERSIONS: readonly SecureVersion[] = ['TLSv1.2', 'TLSv1.3'];
const LARGE_BYTES = 3_000_001;

interface Way {
  readonly security: BrokerSecurity;
  /** Host to connect to; by default the server's address. */
  readonly host?: string;
  /** By default, a version that shows that the broker is not an old one. */
  readonly registrationVersion?: number | undefined;
  readonly options?: Partial<BrokerConnectionOptions>;
}

function connect(port: number, { security, host = '127.0.0.1', ...way }: Way): Promise<BrokerConnection> {
  const { registrationVersion } = { registrationVersion: 5, ...way };
  return BrokerConnection.connect(
    { host, port, ...(registrationVersion !== undefined && { registrationVersion }) },
    { clientId: 'spec', timeoutMs: 20_000, maxFrameBytes: 2 * LARGE_BYTES, security, ...way.options },
  );
}

/** Never responds to ApiVersions, like Kafka 0.9, and leaves other requests to `handler`. */
function ignoringApiVersions(handler: Handler): Handler {
  return (request) => {
    if (request.apiKey !== API_VERSIONS) handler(request);
  };
}

/** Returns the broker's side of a working connection, and checks that nothing is left open. */
async function opened(server: TlsOptions, way: Way): Promise<TLSSocket> {
  let theirs: TLSSocket | undefined;
  await leavesNothing(async () => {
    await using broker = await FakeBroker.start(modern(respondWithBlob), server);
    const connection = await connect(broker.endpoint.port, way);
    try {
      expect(await connection.request(blobRequest(5))).toEqual(blob(5));
      theirs = broker.sockets[0] as TLSSocket;
    } finally {
      connection.close();
    }
  });
  if (theirs === undefined) throw new Error('The broker has not received a connection');
  return theirs;
}

/** Returns the error of a failed connection to a TLS server, and checks that nothing is left open. */
async function refusal(
  server: TlsOptions,
  way: Way,
  handler: Handler = respondWithBlob,
): Promise<ConnectorError> {
  let failure: ConnectorError | undefined;
  await leavesNothing(async () => {
    await using broker = await FakeBroker.start(modern(handler), server);
    failure = await failureOf(connect(broker.endpoint.port, way));
  });
  return given(failure);
}

/**
 * Returns the error of a failed connection to a server that calls `act` for each socket, and checks that
 * nothing is left open.
 */
async function rawRefusal(act: (socket: Socket) => void, way: Way): Promise<ConnectorError> {
  let failure: ConnectorError | undefined;
  await leavesNothing(async () => {
    await using server = await RawServer.start(act);
    failure = await failureOf(connect(server.endpoint.port, way));
  });
  return given(failure);
}

function given(failure: ConnectorError | undefined): ConnectorError {
  if (failure === undefined) throw new Error('No connection was attempted');
  // OpenSSL's raw messages contain threads and files, and end with a line break.
  expect(failure.message).not.toMatch(/[\n\r]|openssl|:error:|: :/);
  return failure;
}

const only = (version: SecureVersion): { minVersion: SecureVersion; maxVersion: SecureVersion } => ({
  minVersion: version,
  maxVersion: version,
});

describe.each(VERSIONS)('A %s connection', (version) => {
  it('carries requests and large responses unchanged', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern(respondWithBlob), SERVER);
      const connection = await connect(broker.endpoint.port, { security: tlsSecurity(only(version)) });
      try {
        const responses = [LARGE_BYTES, 0, 1, LARGE_BYTES].map((sizeBytes) => ({
          sizeBytes,
          response: connection.request(blobRequest(sizeBytes)),
        }));
        for (const { sizeBytes, response } of responses)
          expect((await response).equals(blob(sizeBytes))).toBe(true);
        expect((broker.sockets[0] as TLSSocket).getProtocol()).toBe(version);
        expect(connection.versions.legacy).toBeNull();
      } finally {
        connection.close();
      }
    });
  });

  const server = { ...SERVER, requestCert: true, rejectUnauthorized: true, ca: CLIENT_CA };

  it('authenticates the client by its certificate', async () => {
    const security = tlsSecurity({ ...only(version), ...CLIENT });
    expect((await opened(server, { security })).authorized).toBe(true);
  });

  it('without the client certificate that the broker requires is rejected, and the error names the setting to check', async () => {
    for (const registrationVersion of [5, undefined]) {
      const way = { security: tlsSecurity(only(version)), registrationVersion };
      const failure = await refusal(server, way);
      expect(failure).toMatchObject({ code: 'BROKER_ERROR', retriable: false });
      expect(failure.message).toMatch(/certificate.*ssl\.keystore\.location/);
    }
  });
});

describe('A TLS connection', () => {
  it('names the setting to check if the broker silently rejects the client certificate', async () => {
    const server = { ...SERVER, requestCert: true, rejectUnauthorized: true, ca: CLIENT_CA };
    const security = tlsSecurity({ ...only('TLSv1.3'), ...STRANGER });
    // Only 0.8 closes the connection at ApiVersions, and it has no TLS, so an old broker is no explanation.
    for (const registrationVersion of [5, undefined]) {
      const failure = await refusal(server, { security, registrationVersion });
      expect(failure.code).toBe('BROKER_UNREACHABLE');
      expect(failure.message).toMatch(/rejects this client's certificate.*ssl\.keystore\.location/);
    }
  });

  it('sends the host name, so that the broker can choose its certificate', async () => {
    const theirs = await opened(SERVER, { security: tlsSecurity(), host: 'localhost' });
    expect((theirs as TLSSocket & { servername: unknown }).servername).toBe('localhost');
  });

  it('to an IP address is verified against that address, and sends no server name', async () => {
    const theirs = await opened(SERVER, { security: tlsSecurity() });
    expect((theirs as TLSSocket & { servername: unknown }).servername).toBe(false);
  });

  it('accepts a certificate with an intermediate certificate below the trusted one', async () => {
    const security = tlsSecurity({ ca: CLIENT_CA });
    expect((await opened(LOCALHOST_SERVER, { security, host: 'localhost' })).encrypted).toBe(true);
  });

  it('accepts a certificate for another host if configured to, but never an untrusted one', async () => {
    const anyHost = { checkHostName: false };
    await opened(LOCALHOST_SERVER, { security: tlsSecurity({ ca: CLIENT_CA }, anyHost) });
    const failure = await refusal(LOCALHOST_SERVER, { security: tlsSecurity({ ca: CA }, anyHost) });
    expect(failure.message).toMatch(/not trusted/);
  });

  it.each<[string, TlsOptions, BrokerSecurity, RegExp]>([
    [
      'signed by an untrusted authority',
      SERVER,
      tlsSecurity({ ca: CLIENT_CA }),
      /not trusted; check ssl\.truststore\.location/,
    ],
    [
      'signed by an authority unknown to Node',
      SERVER,
      tlsSecurity({ ca: undefined }),
      /not trusted; check ssl\.truststore\.location/,
    ],
    ['that has expired', EXPIRED_SERVER, tlsSecurity(), /has expired.*machine's clock/],
    [
      'for another host',
      LOCALHOST_SERVER,
      tlsSecurity({ ca: CLIENT_CA }),
      /another host.*ssl\.endpoint\.identification\.algorithm/,
    ],
  ])('rejects a certificate %s', async (_what, server, security, message) => {
    for (const registrationVersion of [5, undefined]) {
      const failure = await refusal(server, { security, registrationVersion });
      expect(failure).toMatchObject({
        code: 'BROKER_ERROR',
        retriable: false,
        context: { broker: expect.stringMatching(/^127\.0\.0\.1:\d+$/) as string },
        cause: { code: expect.any(String) as string },
      });
      expect(failure.message).toMatch(message);
    }
  });

  it.each<[string, TlsOptions, BrokerSecurity, RegExp]>([
    [
      'version',
      { ...SERVER, minVersion: 'TLSv1.3' },
      tlsSecurity(only('TLSv1.2')),
      /ssl\.enabled\.protocols/,
    ],
    [
      'cipher',
      { ...SERVER, ...only('TLSv1.2'), ciphers: 'ECDHE-ECDSA-AES256-GCM-SHA384' },
      tlsSecurity({ ...only('TLSv1.2'), ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256' }),
      /ssl\.cipher\.suites/,
    ],
  ])(
    'without a common %s is rejected, and the error names the setting to check',
    async (_what, server, security, message) => {
      const failure = await refusal(server, { security });
      expect(failure.code).toBe('BROKER_ERROR');
      expect(failure.message).toMatch(message);
    },
  );

  const security = tlsSecurity();
  const http = 'HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n';

  it.each<[string, (socket: Socket) => void]>([
    ['responds in HTTP', (socket) => void socket.once('data', () => socket.end(http))],
    ['sends HTTP before any request', (socket) => void socket.end(http)],
    ['responds without TLS', (socket) => void socket.once('data', () => socket.write(Buffer.alloc(64, 1)))],
  ])('to a server that %s fails and names security.protocol', async (_how, act) => {
    const failure = await rawRefusal(act, { security });
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toMatch(/does not use TLS; check security\.protocol/);
  });

  it.each<[string, (socket: Socket) => void]>([
    ['closes immediately', (socket) => void socket.end()],
    ['closes at the first bytes', (socket) => void socket.once('data', () => socket.end())],
    ['resets', (socket) => void socket.once('data', () => socket.resetAndDestroy())],
  ])('to a server that %s names security.protocol, since the server may not use TLS', async (_how, act) => {
    const failure = await rawRefusal(act, { security });
    expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE', retriable: true });
    expect(failure.message).toMatch(/the listener does not use TLS: check security\.protocol/);
  });

  it('to a silent server times out', async () => {
    const failure = await rawRefusal(() => undefined, { security, options: { timeoutMs: 100 } });
    expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE', retriable: true });
    expect(failure.message).toMatch(/not open within 100 ms.*check security\.protocol/);
  });

  it('closes when it is aborted during the handshake', async () => {
    const abort = new AbortController();
    await leavesNothing(async () => {
      await using server = await RawServer.start((socket) => {
        socket.once('data', () => abort.abort(new Error('enough')));
      });
      const options = { timeoutMs: 60_000, signal: abort.signal };
      const failure = await failureOf(connect(server.endpoint.port, { security, options }));
      expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE', cause: { message: 'enough' } });
      await waitFor(() => server.sockets[0]?.destroyed, { description: 'the socket to be destroyed' });
    });
    expect(getEventListeners(abort.signal, 'abort')).toEqual([]);
  });

  it('is opened again without ApiVersions for a broker that does not support it, since 0.9 has TLS', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(ignoringApiVersions(respondWithBlob), SERVER);
      const options = { timeoutMs: 200 };
      const connection = await connect(broker.endpoint.port, { security, options, registrationVersion: 2 });
      try {
        expect(await connection.request(blobRequest(5))).toEqual(blob(5));
        expect(connection.versions.legacy).toBe('0.9');
        expect(broker.sockets).toHaveLength(2);
      } finally {
        connection.close();
      }
    });
  });

  it('closes when the broker closes it, and does not reconnect', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(modern(respondWithBlob), SERVER);
      const connection = await connect(broker.endpoint.port, { security });
      broker.sockets[0]?.end();
      await waitFor(() => connection.closed, { description: 'the end of the connection' });
      await expect(connection.request(blobRequest(1))).rejects.toMatchObject({ code: 'BROKER_UNREACHABLE' });
      expect(broker.sockets).toHaveLength(1);
    });
  });
});

describe('A login over TLS', () => {
  it.each([
    [0, 'PLAIN'],
    [1, 'PLAIN'],
    [0, 'SCRAM-SHA-512'],
    [1, 'SCRAM-SHA-512'],
  ] as const)('with SaslHandshake v%i and %s opens the connection', async (version, mechanism) => {
    const { start, tokens } = MECHANISMS[mechanism];
    const mechanisms = { [mechanism]: start };
    const security: BrokerSecurity = {
      protocol: 'SASL_SSL',
      tls: tlsSettings(),
      sasl: { mechanism, ...CREDENTIALS },
    };
    await leavesNothing(async () => {
      const handler = saslListener({ version, tokens, mechanisms, handler: respondWithBlob });
      await using broker = await FakeBroker.start(handler, SERVER);
      const connection = await connect(broker.endpoint.port, { security });
      try {
        expect((await connection.request(blobRequest(LARGE_BYTES))).equals(blob(LARGE_BYTES))).toBe(true);
      } finally {
        connection.close();
      }
    });
  });

  it('that is missing leads to an error that names security.protocol', async () => {
    await leavesNothing(async () => {
      await using broker = await FakeBroker.start(
        modern(({ socket }) => void socket.end()),
        SERVER,
      );
      const connection = await connect(broker.endpoint.port, { security: tlsSecurity() });
      const failure = await failureOf(connection.request(blobRequest(1)));
      expect(failure.message).toMatch(/the listener requires SASL: check security\.protocol/);
    });
  });
});

describe('A plain connection to a TLS listener', () => {
  const plain = { security: PLAINTEXT };
  const sasl: Way = {
    security: { protocol: 'SASL_PLAINTEXT', sasl: { mechanism: 'PLAIN', ...CREDENTIALS } },
    registrationVersion: undefined,
  };

  it.each([
    ['without a login', plain],
    ['with a login', sasl],
  ])('%s fails and names security.protocol', async (_how, way) => {
    const failure = await refusal(SERVER, way);
    expect(failure.code).toBe('BROKER_UNREACHABLE');
    expect(failure.message).toMatch(/the listener requires TLS: check security\.protocol/);
  });

  it('names security.protocol at its first request if the broker may be an old one', async () => {
    await leavesNothing(async () => {
      await using server = await RawServer.start((socket) => {
        socket.once('data', () => socket.resetAndDestroy());
      });
      const connection = await connect(server.endpoint.port, { ...plain, registrationVersion: undefined });
      const failure = await failureOf(connection.request(blobRequest(1)));
      expect(failure.message).toMatch(/the listener requires TLS: check security\.protocol/);
    });
  });

  it('names security.protocol when the listener responds with an alert', async () => {
    const alert = Buffer.from('15030300020246', 'hex');
    const failure = await rawRefusal((socket) => void socket.once('data', () => socket.end(alert)), plain);
    expect(failure.code).toBe('BROKER_ERROR');
    expect(failure.message).toMatch(/it is TLS: set security\.protocol to SSL or SASL_SSL/);
  });
});
