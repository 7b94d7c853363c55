import { tmpdir } from 'node:os';
import { pathToFileURL } from 'node:url';

import { oauthBearer } from '../../../../lib';
import { resolveConfig } from '../../../../lib/config/resolveConfig';
import { TokenServer, tokenSettings } from '../../../support/TokenServer';
import { waitFor } from '../../../support/waitFor';
import { CA, CLIENT_CA, SERVER } from '../../kafka/support/tlsFixtures';
import { PLAIN_LOGIN, problemsOf, resolve, type GivenSettings } from '../support/securitySettings';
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
    expect(server.requests).toMatchObject([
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
    expect(server.requests).toMatchObject([
      { credentials: 'new:a%2Bb', body: 'grant_type=client_credentials&scope=kafka' },
    ]);
  });

  it('gets a User-Agent, which some firewalls require', async () => {
    using server = await TokenServer.start(() => GRANTED);
    await loginWith(tokenSettings(server.url, ACCOUNT))();
    expect(server.requests).toMatchObject([{ userAgent: 'zookeeper-consumer-connector' }]);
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

  it.each([
    ['sasl.oauthbearer.assertion.file', 'clientId="app"'],
    ['sasl.oauthbearer.assertion.private.key.file', ''],
  ])('is refused with %s and no secret, with advice that works for assertions', (name, options) => {
    const settings = { ...tokenSettings(UNUSED_URL, options), [name]: '/assertion' };
    expect(problemsOf(settings)).toEqual([expect.stringMatching(/JWT assertion.*sasl: oauthBearer\(/)]);
    expect(resolve({ ...settings, ...tokenSettings(UNUSED_URL, ACCOUNT) }).security.sasl).toBeDefined();
  });
});

describe("librdkafka's OAuth settings", () => {
  const ID = 'sasl.oauthbearer.client.id';
  const SECRET = 'sasl.oauthbearer.client.secret';
  const EXTENSIONS = 'sasl.oauthbearer.extensions';
  const THREE = {
    [ID]: 'rd',
    [SECRET]: 'hush-rd',
    [EXTENSIONS]: 'logicalCluster=lkc-1,identityPoolId=pool-1',
  };
  const SENT = ['logicalCluster=lkc-1', 'identityPoolId=pool-1'];
  const MEMBER = { 'group.id': 'g', 'zookeeper.connect': 'h1:2181' };
  const PROVIDER = {
    'config.providers': 'file',
    'config.providers.file.class': 'org.apache.kafka.common.config.provider.FileConfigProvider',
  };
  const secrets = files.text('secret=hush-file');
  const UNRESOLVED = `\${file:${secrets}:none}`;
  const jaas = (options: string): GivenSettings => ({
    'sasl.jaas.config': tokenSettings(UNUSED_URL, options)['sasl.jaas.config'],
  });
  const settingsWith = (url: string, others: GivenSettings = {}): GivenSettings => ({
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.method': 'oidc',
    'sasl.oauthbearer.token.endpoint.url': url,
    ...THREE,
    ...others,
  });
  const JAVA = {
    'sasl.oauthbearer.client.credentials.client.id': 'java',
    'sasl.oauthbearer.client.credentials.client.secret': 'hush-java',
  };

  it.each<[string, GivenSettings, credentials: string, extensions: string[], ignored: string[]]>([
    ['by themselves', {}, 'rd:hush-rd', SENT, []],
    [
      'with a secret from a provider',
      { ...PROVIDER, [SECRET]: `\${file:${secrets}:secret}` },
      'rd:hush-file',
      SENT,
      [],
    ],
    ['with spaces and escapes', { [EXTENSIONS]: 'a=b=c, d=e\\,f,' }, 'rd:hush-rd', ['a=b=c', 'd=e,f'], []],
    ['with invalid extensions', { [EXTENSIONS]: 'a=b,hush' }, 'rd:hush-rd', [], [EXTENSIONS]],
    ['beside an empty JAAS entry', jaas(''), 'rd:hush-rd', SENT, []],
    ['beside an id in the JAAS entry', jaas('clientId="app"'), 'app:hush-rd', SENT, [ID]],
    ['beside extensions in the JAAS entry', jaas('extension_a="b"'), 'rd:hush-rd', ['a=b'], [EXTENSIONS]],
    ['beside a login in the JAAS entry', jaas(ACCOUNT), 'app:hush+hush', [], [EXTENSIONS, ID, SECRET]],
    ["beside Java's settings", JAVA, 'java:hush-java', [], [EXTENSIONS, ID, SECRET]],
  ])('give the right login %s', async (_, others, credentials, extensions, ignored) => {
    using server = await TokenServer.start(() => GRANTED);
    const settings = settingsWith(server.url, others);
    expect((await loginWith(settings)()).split('\x01').slice(2, -2)).toEqual(extensions);
    expect(server.requests).toMatchObject([{ credentials }]);
    const { warnings } = resolve(settings);
    expect(warnings.map((warning) => warning.split(' has no effect')[0])).toEqual(ignored);
    expect(warnings.join()).not.toContain('hush');
  });

  describe.each([
    ['https.ca.location', (pem: string) => files.text(pem)],
    ['https.ca.pem', (pem: string) => pem],
  ])('include %s', (name, valueOf) => {
    it('whose CA is trusted for the token endpoint', async () => {
      using server = await TokenServer.start(() => GRANTED, SERVER);
      const settings = settingsWith(server.url, { [name]: valueOf(CA) });
      expect(resolve(settings).warnings).toEqual([]);
      await loginWith(settings)();
      expect(server.requests).toMatchObject([{ credentials: 'rd:hush-rd' }]);
    });

    it('which keeps the secret from a server of another CA', async () => {
      using server = await TokenServer.start(() => GRANTED, SERVER);
      await expect(loginWith(settingsWith(server.url, { [name]: valueOf(CLIENT_CA) }))()).rejects.toThrow(
        /certificate/,
      );
      expect(server.requests).toEqual([]);
    });

    it('which a trust store in the JAAS entry overrides', async () => {
      using server = await TokenServer.start(() => GRANTED, SERVER);
      const trust = jaas(`ssl.truststore.location=${JSON.stringify(files.text(CA))}`);
      const settings = settingsWith(server.url, { [name]: valueOf(CLIENT_CA), ...trust });
      expect(resolve(settings).warnings).toEqual([expect.stringContaining(`${name} has no effect`)]);
      await loginWith(settings)();
      expect(server.requests).toHaveLength(1);
    });
  });

  it.each<[string, GivenSettings, RegExp]>([
    ['a directory', { 'https.ca.location': tmpdir() }, /^https\.ca\.location: .*(directory|folder)/],
    ['a text without certificates', { 'https.ca.pem': 'none' }, /^https\.ca\.pem: /],
    ['an unresolved placeholder', { ...PROVIDER, 'https.ca.location': UNRESOLVED }, /^https\.ca\.location: /],
    ['both settings', { 'https.ca.location': files.text(CA), 'https.ca.pem': CA }, /only one of them/],
    ['a misspelt name', { 'https.ca.locaton': files.text(CA) }, /expected https\.ca\.location/],
  ])("refuse %s as the OAuth server's CAs", (_, others, problem) => {
    expect(problemsOf(settingsWith('https://127.0.0.1:1/token', others))).toContainEqual(
      expect.stringMatching(problem),
    );
  });

  it("take https.ca.location=probe for Node's own CAs", () => {
    expect(
      resolve(settingsWith('https://127.0.0.1:1/token', { 'https.ca.location': 'probe' })).warnings,
    ).toEqual([]);
  });

  const IGNORED = `${ID}, ${SECRET}, ${EXTENSIONS} have no effect`;

  it('add nothing to a token from a file', async () => {
    const settings = settingsWith(pathToFileURL(files.text('abc')).href);
    expect(await loginWith(settings)()).toBe('n,,\x01auth=Bearer abc\x01\x01');
    expect(resolve(settings).warnings).toEqual([expect.stringContaining(IGNORED)]);
  });

  it.each([
    ['without SASL', { 'security.protocol': 'PLAINTEXT' }, {}],
    ['with another mechanism', { 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': PLAIN_LOGIN }, {}],
    ['with the option sasl', {}, { sasl: oauthBearer(() => 'abc') }],
  ])('cause a warning %s', (_, others, logins) => {
    const { warnings } = resolveConfig(
      { ...MEMBER, 'security.protocol': 'SASL_SSL', ...THREE, ...others },
      logins,
    );
    expect(warnings).toEqual([expect.stringContaining(IGNORED)]);
  });

  it.each([
    ['are not text', { hush: 'hush' }],
    ['cannot be resolved', UNRESOLVED],
  ])('do not prevent another login if they %s', (_, value) => {
    for (const name of Object.keys(THREE)) {
      const { warnings } = resolveConfig({
        ...MEMBER,
        ...PROVIDER,
        ...tokenSettings(UNUSED_URL, ACCOUNT),
        [name]: value,
      });
      expect(warnings).toEqual([expect.stringMatching(`^${name}: .* no effect`)]);
      expect(warnings.join()).not.toContain('hush');
    }
  });

  it('are explained in the error if the only secret cannot be resolved', () => {
    expect(problemsOf(settingsWith(UNUSED_URL, { ...PROVIDER, [SECRET]: UNRESOLVED }))).toEqual([
      expect.stringContaining('clientSecret is missing'),
      expect.stringContaining(`${SECRET}: cannot replace`),
    ]);
  });

  it('keep the secret out of the error if the server quotes it', async () => {
    using server = await TokenServer.start(() => [401, { error: 'Not hush-rd' }]);
    await expect(loginWith(settingsWith(server.url))()).rejects.toMatchObject({
      message: `no token from ${server.url}: HTTP status 401`,
    });
  });
});
