import { getEventListeners } from 'node:events';
import { performance } from 'node:perf_hooks';

import { BrokerConnection } from '../../../../lib/kafka/connection/BrokerConnection';
import { waitFor } from '../../../support/waitFor';
import { respondWithBlob, blobRequest } from '../support/blob';
import { failureOf } from '../support/failureOf';
import { FakeBroker, type ReceivedRequest } from '../support/FakeBroker';
import { listener, optionsFor } from '../support/logIn';
import {
  plainServer,
  SASL_AUTHENTICATE,
  SASL_HANDSHAKE,
  type SaslListenerOptions,
} from '../support/saslListener';

const REQUEST = blobRequest(1);
const BLOB = REQUEST.api.key;
const LOGIN = [SASL_HANDSHAKE, SASL_AUTHENTICATE];

let nowMs: number;
let broker: FakeBroker;
let connection: BrokerConnection;

async function connect(options: Partial<SaslListenerOptions> = {}): Promise<void> {
  broker = await FakeBroker.start(
    listener({ version: 1, mechanism: 'PLAIN' }, { lifetimeMs: 10_000, ...options }),
  );
  connection = await BrokerConnection.connect(broker.endpoint, optionsFor());
}

/** Sends a request whose response comes only when the returned function is called. */
async function holdRequest(): Promise<{ response: Promise<Buffer>; respond: () => void }> {
  let held: ReceivedRequest | undefined;
  await connect({ handler: (request) => (held ? respondWithBlob(request) : void (held = request)) });
  const response = connection.request(REQUEST);
  const request = await waitFor(() => held, { description: 'the first request' });
  return { response, respond: () => respondWithBlob(request) };
}

async function requestAt(...times: number[]): Promise<void> {
  for (nowMs of times) await connection.request(REQUEST);
}

const afterFirstLogin = (): number[] => broker.requests.slice(1 + LOGIN.length).map(({ apiKey }) => apiKey);

beforeEach(() => {
  nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
});

afterEach(async () => {
  jest.restoreAllMocks();
  connection.close();
  await broker[Symbol.asyncDispose]();
});

describe('A login that expires', () => {
  it('is renewed on the same connection before each expiry', async () => {
    await connect();
    await requestAt(8499, 8500, 16_999, 17_000);
    expect(afterFirstLogin()).toEqual([BLOB, ...LOGIN, BLOB, BLOB, ...LOGIN, BLOB]);
    expect(broker.sockets).toHaveLength(1);
  });

  it.each([0n, 2n ** 32n - 1n, 2n ** 63n - 1n])(
    'is not renewed within days if the lifetime is %s',
    async (lifetimeMs) => {
      await connect({ lifetimeMs });
      await requestAt(1e9);
      expect(afterFirstLogin()).toEqual([BLOB]);
    },
  );

  it('is renewed at most once a second', async () => {
    await connect({ lifetimeMs: 100 });
    await requestAt(100, 1099, 1100);
    expect(afterFirstLogin()).toEqual([...LOGIN, BLOB, BLOB, ...LOGIN, BLOB]);
  });

  it('is renewed once for requests that have waited behind a slow one', async () => {
    const { response, respond } = await holdRequest();
    const waiting = [connection.request(REQUEST), connection.request(REQUEST)];
    await new Promise(setImmediate);
    nowMs = 20_000;
    respond();
    await Promise.all([response, ...waiting]);
    expect(afterFirstLogin()).toEqual([BLOB, ...LOGIN, BLOB, BLOB]);
  });

  it('lets a waiting request be aborted without harm to the others', async () => {
    const { response, respond } = await holdRequest();
    const abort = new AbortController();
    const aborted = connection.request(REQUEST, { signal: abort.signal });
    abort.abort();
    expect((await failureOf(aborted)).message).toContain('aborted before it was sent');
    respond();
    await Promise.all([response, connection.request(REQUEST)]);
    expect(afterFirstLogin()).toEqual([BLOB, BLOB]);
    expect(getEventListeners(abort.signal, 'abort')).toEqual([]);
  });

  it('rejects waiting requests when the connection is closed', async () => {
    const { response } = await holdRequest();
    const failures = [response, connection.request(REQUEST)].map((request) => failureOf(request));
    connection.close();
    for (const failure of failures) expect((await failure).code).toBe('BROKER_UNREACHABLE');
  });

  it('counts as a lost connection if the broker refuses to renew it', async () => {
    const servers = [plainServer()];
    await connect({ mechanisms: { PLAIN: () => servers.pop() ?? (() => null) }, refusal: 'another user' });
    const failure = await failureOf(requestAt(9000));
    expect(failure).toMatchObject({ code: 'BROKER_UNREACHABLE', retriable: true });
    expect(failure.message).toMatch(/could not be renewed.*another user/);
    expect(connection.closed).toBe(true);
  });
});
