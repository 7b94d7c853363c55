import { withKeywords } from '../../../support/keywords';
import {
  problemsOf,
  PLAIN_LOGIN,
  resolve,
  resolveTls,
  SCRAM_LOGIN,
  tlsProblemsOf,
} from '../support/securitySettings';
import { fixture } from '../support/tlsFixtures';

const PLAIN = { 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': PLAIN_LOGIN };

describe('security.protocol', () => {
  it('requires no other settings without TLS and SASL', () => {
    expect(resolve({})).toMatchObject({ security: { protocol: 'PLAINTEXT' }, warnings: [] });
  });

  it.each([
    'ssl.truststore.location',
    'ssl.truststore.certificates',
    'ssl.keystore.location',
    'ssl.keystore.key',
    'sasl.jaas.config',
    'sasl.password',
    'sasl.oauthbearer.token.endpoint.url',
  ])('must be set if %s is, unless that is left unfilled', (name) => {
    const value = name === 'sasl.jaas.config' ? PLAIN_LOGIN : 'https://made-up.invalid';
    expect(problemsOf({ [name]: value })).toEqual([
      withKeywords(`security.protocol: is missing … ${name} … PLAINTEXT if that is intended`),
    ]);
    for (const settings of [{ [name]: ' ' }, { [name]: value, 'security.protocol': 'PLAINTEXT' }])
      expect(resolve(settings).security).toEqual({ protocol: 'PLAINTEXT' });
  });

  it('uses the certificates of Node and checks the host name by default', () => {
    const { security, warnings } = resolve({ 'security.protocol': 'ssl' });
    expect(security.protocol).toBe('SSL');
    expect(security.tls?.checkHostName).toBe(true);
    expect(security.sasl).toBeUndefined();
    expect(warnings).toEqual([]);
  });

  it('with SASL provides user name and password', () => {
    expect(resolve({ 'security.protocol': 'SASL_PLAINTEXT', ...PLAIN }).security).toEqual({
      protocol: 'SASL_PLAINTEXT',
      sasl: { mechanism: 'PLAIN', username: 'alice', password: 'pass-word', setting: 'sasl.jaas.config' },
    });
    const both = resolve({
      'security.protocol': 'SASL_SSL',
      'sasl.mechanism': 'SCRAM-SHA-512',
      'sasl.jaas.config': SCRAM_LOGIN,
    }).security;
    expect(both.sasl?.mechanism).toBe('SCRAM-SHA-512');
    expect(both.tls).toBeDefined();
  });

  it('causes warnings about settings that it does not use, and their files are not read', () => {
    const { security, warnings } = resolve({
      'security.protocol': 'PLAINTEXT',
      ...PLAIN,
      'ssl.truststore.location': '/nonexistent',
      'ssl.key.password': 'x',
    });
    expect(security).toEqual({ protocol: 'PLAINTEXT' });
    expect(warnings).toEqual([
      withKeywords('ssl.truststore.location … ssl.key.password … no effect … PLAINTEXT … TLS'),
      withKeywords('sasl.mechanism … sasl.jaas.config … no effect … PLAINTEXT … SASL'),
    ]);
    expect(resolveTls(PLAIN).warnings).toEqual([
      withKeywords('sasl.mechanism … sasl.jaas.config … no effect … SSL … SASL'),
    ]);
  });

  it('is the only problem reported if its value is wrong and others depend on it', () => {
    expect(problemsOf({ 'security.protocol': 'TLS', 'ssl.truststore.location': '/nonexistent' })).toEqual([
      withKeywords('security.protocol: … "TLS" … "SASL_SSL"'),
    ]);
  });
});

describe('A login', () => {
  it('with a password requires sasl.jaas.config', () => {
    expect(problemsOf({ 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN' })).toEqual([
      withKeywords('sasl.jaas.config: … missing … security.protocol … PlainLoginModule'),
    ]);
  });

  it('points to a misspelt setting', () => {
    expect(problemsOf({ 'security.protocol': 'SASL_SSL', 'sasl.mechansim': 'PLAIN' })[0]).toContain(
      'sasl.mechanism is missing (found "sasl.mechansim" instead)',
    );
  });

  it.each([
    ['SCRAM-SHA-256', PLAIN_LOGIN, /PlainLoginModule, but sasl\.mechanism is SCRAM-SHA-256; .*ScramLogin/],
  ])('with %s requires the login module for it', (mechanism, login, why) => {
    const settings = { 'sasl.mechanism': mechanism, 'sasl.jaas.config': login };
    expect(problemsOf({ 'security.protocol': 'SASL_PLAINTEXT', ...settings })).toEqual([
      expect.stringMatching(why),
    ]);
  });

  it('causes a warning about unused JAAS options, without showing their names', () => {
    const login = PLAIN_LOGIN.replace(';', ' se="cret";');
    const { warnings } = resolve({
      'security.protocol': 'SASL_PLAINTEXT',
      ...PLAIN,
      'sasl.jaas.config': login,
    });
    expect(warnings).toEqual([withKeywords('sasl.jaas.config … options … (1) … no effect')]);
  });
});

describe('A repeated password', () => {
  it('causes a warning, and the last one is used', () => {
    const login = PLAIN_LOGIN.replace(';', ' password="last";');
    const { security, warnings } = resolve({
      'security.protocol': 'SASL_PLAINTEXT',
      ...PLAIN,
      'sasl.jaas.config': login,
    });
    expect(security.sasl).toMatchObject({ password: 'last' });
    expect(warnings).toEqual([withKeywords('sasl.jaas.config … password more than once')]);
  });
});

describe('All problems', () => {
  it('of TLS and SASL settings are reported together', () => {
    const problems = problemsOf({
      'security.protocol': 'SASL_SSL',
      'ssl.truststore.location': '/nonexistent/ca.pem',
      'ssl.keystore.key': fixture('client.key'),
      'ssl.enabled.protocols': 'TLSv1',
      'sasl.mechanism': 'NTLM',
      'sasl.jaas.config': 'x',
      'rebalance.backoff.ms': 'y',
    });
    expect(problems.map((problem) => problem.split(':', 1)[0])).toEqual([
      'rebalance.backoff.ms',
      'ssl.enabled.protocols',
      'sasl.mechanism',
      'sasl.jaas.config',
      'ssl.truststore.location',
      'ssl.keystore.certificate.chain',
    ]);
  });

  it('and warnings show no secrets', () => {
    const key = fixture('client.key');
    const secrets: Record<string, string> = {
      'sasl.jaas.config': `${PLAIN_LOGIN} x`,
      'ssl.truststore.password': 'pass-word-1',
      'ssl.truststore.certificates': key,
      'ssl.keystore.location': key,
      'ssl.keystore.password': 'pass-word-2',
      'ssl.key.password': 'pass-word-3',
      'zookeeper.auth': 'pass-word-4',
    };
    const shown = [...problemsOf({ 'security.protocol': 'SASL_SSL', ...secrets })];
    expect(shown).toHaveLength(4);
    shown.push(...tlsProblemsOf({ 'ssl.keystore.key': key, 'ssl.keystore.certificate.chain': key }));
    shown.push(
      ...resolve({
        'security.protocol': 'PLAINTEXT',
        ...secrets,
        'sasl.jaas.config': PLAIN_LOGIN,
        'zookeeper.auth': undefined,
      }).warnings,
    );
    const body = key.split('\n')[1] ?? '';
    for (const text of shown) {
      expect(text).not.toContain('pass-word');
      expect(text).not.toContain(body.slice(0, 10));
    }
  });
});

describe('The host name check', () => {
  it('can be turned off', () => {
    const checks = (algorithm: string): boolean | undefined =>
      resolveTls({ 'ssl.endpoint.identification.algorithm': algorithm }).security.tls?.checkHostName;
    expect(['https', 'HTTPS', ''].map(checks)).toEqual([true, true, false]);
  });
});

describe('ssl.enabled.protocols', () => {
  it('requires a matching suite in ssl.cipher.suites', () => {
    const settings = { 'ssl.enabled.protocols': 'TLSv1.2', 'ssl.cipher.suites': 'TLS_AES_128_GCM_SHA256' };
    expect(tlsProblemsOf(settings)).toEqual([
      withKeywords('ssl.cipher.suites: … no suite … ssl.enabled.protocols … TLSv1.2'),
    ]);
  });
});
