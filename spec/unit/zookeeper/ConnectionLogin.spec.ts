import { silentLogger } from '../../../lib/common/logger';
import { digestMd5Login } from '../../../lib/security/sasl/digestMd5Login';
import type { SaslExchange, SaslLogin } from '../../../lib/security/sasl/SaslExchange';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { waitFor } from '../../support/waitFor';
import { framed, ints, responseFrame, UnusualServer } from './support/UnusualServer';

/* What real servers do is in real/security/zookeeper*.spec.ts. */

const SASL = 102;
const AUTH_FAILED = -115;
const LOGIN_REQUIRED = -124;
const LONG_MS = 60_000;

let server: UnusualServer;
let signals: AbortSignal[];
let warnings: string[];
const sessions: ZookeeperSession[] = [];

beforeEach(async () => {
  [server, signals, warnings] = [new UnusualServer(), [], []];
  server.timeoutMs = LONG_MS;
  await server.listen();
});

afterEach(async () => {
  await Promise.all(sessions.splice(0).map((session) => session.close()));
  await server.stop();
});

const token = (text: string): Buffer => framed(Buffer.from(text));

/** The responses to the next tokens. Later ones get an empty token. */
function respond(...responses: (Buffer | number | null)[]): void {
  const usual = server.respond;
  server.respond = (request) =>
    request.type === SASL && responses.length > 0 ? (responses.shift() ?? null) : usual(request);
}

const oneToken: SaslExchange['next'] = (challenge) =>
  Promise.resolve(challenge ? null : Buffer.from('hello'));

function loginWith(next = oneToken): SaslLogin {
  return {
    mechanism: 'TEST',
    exchange: ({ signal }) => {
      signals.push(signal);
      return { next };
    },
  };
}

async function open(
  sasl: SaslLogin | undefined,
  changes: Partial<SessionOptions> = {},
): Promise<ZookeeperSession> {
  const session = await ZookeeperSession.open({
    servers: server.address,
    chroot: '',
    sessionTimeoutMs: LONG_MS,
    connectionTimeoutMs: LONG_MS,
    security: { sasl },
    logger: { ...silentLogger, warn: (message) => warnings.push(message) },
    onWatch: () => undefined,
    onState: () => undefined,
    ...changes,
  });
  sessions.push(session);
  return session;
}

describe('a login to ZooKeeper', () => {
  it.each([
    ['no token', Buffer.alloc(0)],
    ['a token that is longer than the response', ints(0x7fff_ffff)],
    ['a negative length', ints(-2)],
    ['an unknown error', -1],
  ])('starts again on a new connection after %s', async (_name, response) => {
    respond(response);
    await open(loginWith());
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  });

  it('starts again if the server does not respond', async () => {
    respond(null);
    await open(loginWith(), { sessionTimeoutMs: 1000 });
    expect(signals.length).toBeGreaterThan(1);
  });

  it('gets more time after each timeout, so that a slow server is reached', async () => {
    const usual = server.respond;
    server.respond = (request) => {
      if (request.type !== SASL) return usual(request);
      setTimeout(() => request.socket.write(responseFrame(1, token(''))), 250);
      return null;
    };
    // With nine servers, the first attempt gets 100 ms.
    const servers = Array.from({ length: 9 }, () => server.address).join();
    await open(loginWith(), { servers, sessionTimeoutMs: 1000, connectionTimeoutMs: 20_000 });
    expect(signals.length).toBeGreaterThan(1);
  });

  it('starts again if it has too many steps', async () => {
    await open(loginWith((challenge) => oneToken(signals.length === 1 ? null : challenge)));
    expect(server.of(SASL)).toHaveLength(11);
  });

  it('starts again if the mechanism hangs', async () => {
    server.timeoutMs = 200;
    await open(
      loginWith((challenge) => {
        server.timeoutMs = LONG_MS;
        return signals.length === 1 ? new Promise(() => undefined) : oneToken(challenge);
      }),
    );
    expect(signals).toHaveLength(2);
  });

  it('gives the mechanism more time than a server has for its response', async () => {
    const slow = loginWith(() => new Promise((resolve) => setTimeout(resolve, 1000, null)));
    await open(slow, { sessionTimeoutMs: 1000 });
    expect(signals).toHaveLength(1);
  });

  it('is aborted when the connector closes, without sending a request', async () => {
    const closing = new AbortController();
    const hanging = loginWith(() => new Promise(() => closing.abort()));
    await expect(open(hanging, { signal: closing.signal })).rejects.toMatchObject({
      code: 'CONNECTOR_CLOSED',
    });
    expect([signals[0]?.aborted, server.requests]).toEqual([true, []]);
  });

  it('is tried at the next server if one rejects it', async () => {
    respond(AUTH_FAILED);
    const servers = `${server.address},${server.address.replace('127.0.0.1', 'localhost')}`;
    expect((await open(loginWith(), { servers })).state).toBe('connected');
  });

  it('is retried after a reconnect with one warning, and the signal of each failed attempt is aborted', async () => {
    const session = await open(loginWith());
    respond(AUTH_FAILED, AUTH_FAILED);
    server.cut();
    await waitFor(() => session.connection === 2, { description: 'a new connection' });
    expect(warnings).toEqual(['authentication with a ZooKeeper server failed']);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true, false]);
    await session.close();
    expect(signals.at(-1)?.aborted).toBe(true);
  });

  it('is the reason for the loss of a session if a server starts to require it', async () => {
    const session = await open(undefined);
    server.respond = () => LOGIN_REQUIRED;
    await expect(session.exists('/a')).rejects.toThrow(/is lost: .* requires clients to log in/);
  });
});

describe('DIGEST-MD5', () => {
  const CHALLENGE = 'realm="zk-sasl-md5",nonce="abc",charset=utf-8,algorithm=md5-sess';

  it.each([
    ['could not prove that it knows the password', [token(CHALLENGE), token('rspauth=0123')]],
    ['could not prove that it knows the password', [token(CHALLENGE), token('')]],
    ['it rejects the DIGEST-MD5 login', [token(CHALLENGE), ints(-1)]],
    ['set zookeeper.sasl.client=false', [ints(-1)]],
    ['has no nonce', [token('realm="a"')]],
    ['is malformed', [token('nonce="abc')]],
    ['more than 2048 bytes', [token('a'.repeat(2049))]],
    ['sign or encrypt', [token(`${CHALLENGE},qop="auth-int,auth-conf"`)]],
  ])('fails with "%s" before any request (%#)', async (reason, responses) => {
    respond(...responses);
    const opening = open(digestMd5Login('app', 'secret'));
    await expect(opening).rejects.toThrow(reason);
    await expect(opening).rejects.toMatchObject({ code: 'NO_AUTH' });
    expect(server.requests).toEqual(server.of(SASL));
  });
});
