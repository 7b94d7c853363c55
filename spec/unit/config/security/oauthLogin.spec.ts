import { pathToFileURL } from 'node:url';

import { TokenServer, tokenSettings } from '../../../support/TokenServer';
import { waitFor } from '../../../support/waitFor';
import { CA, SERVER } from '../../kafka/support/tlsFixtures';
import { problemsOf, resolve, type GivenSettings } from '../support/securitySettings';
import { StoreFiles } from '../support/tlsFixtures';

const files = new StoreFiles();
const ACCOUNT = 'clientId="app" clientSecret="hush+hush"';
const GRANTED = [200, { access_token: 'abc', expires_in: 3600 }] as const;
/** Never contacted. */
const UNUSED_URL = 'http://127.0.0.1:1/token';

afterAll(() => files.remove());

/** Returns a function that starts a login, and resolves with its first message. */
function loginWith(settings: GivenSettings): (signal?: AbortSignal) => Promise<string> {
  const { sasl } = resolve(settings).security;
  if (!sasl || !('exchange' in sasl)) throw new Error('The settings have no login');
  return async (signal = new AbortController().signal) =>
    String(await sasl.exchange({ host: 'localhost', port: 9092, signal }).next(null));
}

describe('a token endpoint', () => {
  it('gets the credentials and the scope, and its token is shared by all logins', async () => {
    using server = await TokenServer.start(() => GRANTED);
    const settings = tokenSettings(server.url, `${ACCOUNT} scope="a b/c" extension_logicalCluster="lkc-1"`);
    expect(resolve(settings).warnings).toEqual([]);
    const logIn = loginWith(settings);
    const messages = [...(await Promise.all([logIn(), logIn()])), await logIn()];
    expect(new Set(messages)).toEqual(new Set(['n,,\x01auth=Bearer abc\x01logicalCluster=lkc-1\x01\x01']));
    expect(server.requests).toEqual([
      { credentials: 'app:hush+hush', body: 'grant_type=client_credentials&scope=a+b%2Fc' },
    ]);
  });

  it('gets the credentials from the settings of newer Java clients, URL-encoded if configured', async () => {
    using server = await TokenServer.start(() => GRANTED);
    await loginWith({
      ...tokenSettings(server.url, ACCOUNT),
      'sasl.oauthbearer.client.credentials.client.id': 'new',
      'sasl.oauthbearer.client.credentials.client.secret': 'a+b',
      'sasl.oauthbearer.scope': 'kafka',
      'sasl.oauthbearer.header.urlencode': 'true',
    })();
    expect(server.requests).toEqual([
      { credentials: 'new:a%2Bb', body: 'grant_type=client_credentials&scope=kafka' },
    ]);
  });

  it('is asked again after a temporary failure', async () => {
    const responses = [[503, {}] as const, GRANTED];
    using server = await TokenServer.start(() => responses.shift());
    expect(await loginWith(tokenSettings(server.url, ACCOUNT))()).toContain('Bearer abc');
  });

  it.each([
    [
      401,
      { error: 'invalid_client', error_description: 'Unknown' },
      'HTTP status 401, invalid_client, Unknown',
    ],
    [400, { error: 'invalid_client', error_description: 'Not hush+hush' }, 'HTTP status 400, invalid_client'],
    [307, null, 'HTTP status 307'],
    [200, { id_token: 'abc' }, 'the response is not JSON of at most 1 MiB with an access_token'],
    [
      200,
      { access_token: 'a'.repeat(1 << 20) },
      'the response is not JSON of at most 1 MiB with an access_token',
    ],
  ])('is asked only once if it refuses (%#)', async (status, body, why) => {
    using server = await TokenServer.start(() => [status, body]);
    await expect(loginWith(tokenSettings(`${server.url}?key=hush`, ACCOUNT))()).rejects.toMatchObject({
      message: `no token from ${server.url}: ${why}`,
    });
    expect(server.requests).toHaveLength(1);
  });

  it('has its request aborted when the last waiting connection closes', async () => {
    using server = await TokenServer.start(() => undefined);
    const logIn = loginWith(tokenSettings(server.url, ACCOUNT));
    const [one, two] = [new AbortController(), new AbortController()];
    const logins = Promise.allSettled([logIn(one.signal), logIn(two.signal)]);
    one.abort();
    await waitFor(() => server.requests.length === 1, { description: 'the request' });
    two.abort();
    await waitFor(() => server.pending === 0, { description: 'the end of the request' });
    expect(await logins).toMatchObject([
      { reason: { name: 'AbortError' } },
      { reason: { name: 'AbortError' } },
    ]);
  });

  it('with https is trusted through the options of the login module', async () => {
    using server = await TokenServer.start(() => GRANTED, SERVER);
    await expect(loginWith(tokenSettings(server.url, ACCOUNT))()).rejects.toThrow('ssl.* options');
    expect(server.requests).toEqual([]);
    const trust = `ssl.truststore.location=${JSON.stringify(files.text(CA))} ssl.truststore.type="PEM"`;
    expect(await loginWith(tokenSettings(server.url, `${ACCOUNT} ${trust}`))()).toContain('Bearer abc');
  });

  it('can be a file', async () => {
    const settings = tokenSettings(pathToFileURL(files.text('abc\n')).href, '');
    expect(await loginWith(settings)()).toBe('n,,\x01auth=Bearer abc\x01\x01');
  });

  it('causes a warning if the secret would cross the network unencrypted', () => {
    expect(resolve(tokenSettings('http://login.invalid/token', ACCOUNT)).warnings).toEqual([
      expect.stringContaining('the client secret is sent unencrypted'),
    ]);
  });

  it.each([
    ['hush', ACCOUNT, 'is not a supported URL'],
    ['http://app:hush@127.0.0.1:1/', ACCOUNT, 'contains a login'],
    [UNUSED_URL, 'clientId="app"', 'the option clientSecret is missing'],
    [UNUSED_URL, `${ACCOUNT} extension_auth="hush"`, 'an option extension_… is invalid'],
    [
      'https://127.0.0.1:1/',
      `${ACCOUNT} ssl.truststore.location="/none.pem"`,
      'its option ssl.truststore.location: cannot read',
    ],
  ])('is refused with %s and %s', (url, options, why) => {
    const problems = problemsOf(tokenSettings(url, options));
    expect(problems).toEqual([expect.stringContaining(why)]);
    expect(problems.join()).not.toContain('hush');
  });
});
