import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';

import { resolveConfig, type ConfigResult } from '../../../../lib/config/resolveConfig';
import { assertConnectorOptions } from '../../../../lib/ConnectorOptions';
import { oauthBearer } from '../../../../lib/security/sasl/oauthBearer';
import { connectorErrorOf } from '../../../support/connectorErrorOf';
import { exceptOnWindows } from '../../../support/exceptOnWindows';
import { withKeywords } from '../../../support/keywords';
import {
  problemsOf,
  PLAIN_LOGIN,
  resolve,
  SCRAM_LOGIN,
  type GivenSettings,
} from '../support/securitySettings';

const FILE = 'java.security.auth.login.config';
const SERVICE = 'sasl.kerberos.service.name';
const SASL = { 'security.protocol': 'SASL_PLAINTEXT' };

describe('Kerberos', () => {
  const KEYTAB = `useKeyTab=true keyTab=${JSON.stringify(__filename)}`;
  const withOptions = (options: string): GivenSettings => ({
    ...SASL,
    [SERVICE]: 'kafka',
    'sasl.jaas.config': `com.sun.security.auth.module.Krb5LoginModule required ${options};`,
  });

  beforeEach(() => {
    delete process.env['KRB5_CLIENT_KTNAME'];
  });

  // Windows has no keytabs.
  exceptOnWindows(() => {
    it('says why it cannot use a keytab', () => {
      expect(resolve(withOptions('useTicketCache=true useKeyTab=true keyTab=missing')).warnings).toEqual([
        expect.stringMatching(/keyTab .ENOENT.*Correct that/),
      ]);
      const settings = { ...SASL, [SERVICE]: 'kafka' };
      process.env['KRB5_CLIENT_KTNAME'] = 'missing';
      expect(resolve(settings).warnings).toEqual([expect.stringContaining('KRB5_CLIENT_KTNAME (ENOENT)')]);
      process.env['KRB5_CLIENT_KTNAME'] = `FILE:${__filename}`;
      expect(resolve(settings).warnings).toEqual([]);
    });

    it('is the default mechanism, and may have its service name in the login module', () => {
      const settings = { ...withOptions(`${KEYTAB} storeKey=true serviceName=kafka`), [SERVICE]: undefined };
      expect(resolve(settings)).toMatchObject({ security: { sasl: { mechanism: 'GSSAPI' } }, warnings: [] });
    });

    it.each([
      ['cannot read the file in keyTab (ENOENT)', withOptions('useKeyTab=true keyTab=missing')],
      ['keyTab is not a file', withOptions('useKeyTab=true keyTab="."')],
    ])('reports: %s', (why, settings) => {
      expect(problemsOf(settings)).toEqual([expect.stringContaining(why)]);
    });
  });

  it.each([
    ['a ticket cache', withOptions('useTicketCache=true renewTGT=true')],
    ['a ticket cache and a missing keytab', withOptions('useTicketCache=true useKeyTab=true keyTab=missing')],
    ['no login module', { ...SASL, [SERVICE]: 'kafka' }],
  ])('warns at once that it cannot renew tickets with %s', (_name, settings) => {
    expect(resolve(settings).warnings).toEqual([expect.stringContaining('cannot renew its ticket')]);
  });

  it.each([
    ['no source of tickets', withOptions('principal=app')],
    ['keyTab is missing', withOptions('useKeyTab=true')],
    ['differs from serviceName', withOptions('useTicketCache=true serviceName=other')],
    ['a host or a realm', { ...SASL, [SERVICE]: 'kafka/broker1@EXAMPLE.COM' }],
    ['Kerberos requires it, and is used because sasl.mechanism is missing', SASL],
    ['sasl.mechanism is missing, which means GSSAPI', { ...SASL, 'sasl.jaas.config': PLAIN_LOGIN }],
    ['expected sasl.mechanism=SCRAM-SHA-256 or', { ...SASL, 'sasl.jaas.config': SCRAM_LOGIN }],
  ])('reports: %s', (why, settings) => {
    expect(problemsOf(settings)).toEqual([expect.stringContaining(why)]);
  });
});

describe('A JAAS file', () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'jaas-'));
  const file = path.join(folder, 'jaas.conf');
  const withFile = (text: string, location = file): GivenSettings => {
    writeFileSync(file, text);
    return { ...SASL, 'sasl.mechanism': 'PLAIN', [FILE]: location };
  };

  afterAll(() => rmSync(folder, { recursive: true }));

  it.each([
    ['path', file],
    ['path after "="', `=${file}`],
    ['URL', pathToFileURL(file).href],
  ])('at a %s provides the entry of KafkaClient that fits the mechanism', (_name, location) => {
    const text = `\ufeff/* { */ KafkaServer { ${PLAIN_LOGIN.replace('alice', '${broker}')} };\r\n// };
      KafkaClient{${SCRAM_LOGIN}\n${PLAIN_LOGIN.replace('alice', '{bob};')}};`;
    expect(resolve(withFile(text, location)).security.sasl).toMatchObject({
      username: '{bob};',
      setting: FILE,
    });
  });

  it('is overridden by sasl.jaas.config', () => {
    const settings = withFile(`KafkaClient { ${PLAIN_LOGIN.replace('alice', 'bob')} };`);
    expect(resolve({ ...settings, 'sasl.jaas.config': PLAIN_LOGIN }).security.sasl).toMatchObject({
      username: 'alice',
    });
  });

  it('may refer to the home directory', () => {
    const settings = withFile(`KafkaClient { ${PLAIN_LOGIN.replace('alice', '${user.home}${/}a')} };`);
    expect(resolve(settings).security.sasl).toMatchObject({ username: `${homedir()}${path.sep}a` });
  });

  it.each([
    ['no login in a section KafkaClient', `Other { ${PLAIN_LOGIN} };`, file],
    ['section 1 does not start with a name and "{"', PLAIN_LOGIN, file],
    ['section 1 does not end with "};"', `KafkaClient { ${PLAIN_LOGIN} }`, file],
    ['section 2 does not end with "};"', `A {}; KafkaClient { ${PLAIN_LOGIN}`, file],
    ['section 2 has the name of an earlier one', 'A {}; A {};', file],
    ['entry 1 of section 1: it does not end with a semicolon', `A { ${PLAIN_LOGIN.slice(0, -1)} };`, file],
    ['line 4: entry 1', '/*\n*/ A {\r\nM required\npassword pass-word;\n};', file],
    ['a system property other than', 'KafkaClient { M required password="${pass-word}"; };', file],
    ['at most 1 MiB', ' '.repeat(2 ** 20 + 1), file],
    ['it is not a file', '', folder],
    ['cannot read the file (ENOENT)', '', PLAIN_LOGIN],
  ])('reports, without a password: %s', (why, text, location) => {
    const problems = problemsOf(withFile(text, location));
    expect(problems).toEqual([expect.stringContaining(why)]);
    expect(problems[0]).not.toContain('pass-word');
  });
});

describe('The option sasl', () => {
  const withOption = (settings: GivenSettings): ConfigResult =>
    resolveConfig(
      { 'group.id': 'g', 'zookeeper.connect': 'h1:2181', ...settings },
      { sasl: oauthBearer(() => 'token') },
    );

  it('chooses the mechanism, and replaces any login module', () => {
    expect(withOption({ ...SASL, 'sasl.jaas.config': 'com.example.OwnLoginModule required;' })).toMatchObject(
      {
        security: { sasl: { mechanism: 'OAUTHBEARER' } },
        warnings: [withKeywords('sasl.jaas.config … no effect … option sasl')],
      },
    );
  });

  it('is required for OAUTHBEARER', () => {
    const settings = { ...SASL, 'sasl.mechanism': 'OAUTHBEARER' };
    expect(problemsOf(settings)).toEqual([expect.stringContaining('oauthBearer(getToken)')]);
    expect(withOption(settings).warnings).toEqual([]);
  });

  it('causes an error if security.protocol or sasl.mechanism conflicts with it', () => {
    expect(() => withOption({})).toThrow('is PLAINTEXT, so the option sasl would not be used');
    expect(() => withOption({ ...SASL, 'sasl.mechanism': 'PLAIN' })).toThrow(
      'the option sasl is for OAUTHBEARER',
    );
  });

  it.each([
    null,
    'SECRET',
    { mechanism: 'plain', password: 'SECRET' },
    { mechanism: '', exchange: () => null },
  ])('cannot be %j', (sasl) => {
    const { message } = connectorErrorOf(() => assertConnectorOptions({ sasl: sasl as never }));
    expect(message).toContain('sasl must be');
    expect(message).not.toContain('SECRET');
  });
});
