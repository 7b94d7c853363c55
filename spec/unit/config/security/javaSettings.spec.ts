import { problemsOf, resolve, resolveTls, SCRAM_LOGIN, tlsProblemsOf } from '../support/securitySettings';
import { fixture, StoreFiles } from '../support/tlsFixtures';

const files = new StoreFiles();

afterAll(() => files.remove());

const pemKey = (key: string, password: string): Record<string, string> => ({
  'ssl.keystore.key': fixture(key),
  'ssl.keystore.certificate.chain': fixture('client.pem'),
  'ssl.key.password': password,
});

describe('settings that Java accepts', () => {
  it.each<Record<string, string>>([
    { 'ssl.cipher.suites': '', 'ssl.enabled.protocols': ' ' },
    { 'ssl.truststore.type': '', 'ssl.keystore.type': '' },
    { 'ssl.enabled.protocols': 'SSLv2Hello,TLSv1,TLSv1.2' },
    { 'ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384,TLS_EMPTY_RENEGOTIATION_INFO_SCSV' },
    { 'group.membership': 'coordinator', 'bootstrap.servers': 'kafka+ssl://localhost:9096' },
    { 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN', 'sasl.jaas.config': SCRAM_LOGIN },
    pemKey('client-encrypted.key', 'key-secret '),
    { 'zookeeper.ssl.client.enable': 'true', 'zookeeper.ssl.cipher.suites': '' },
  ])('work without a warning (%#)', (settings) => {
    expect(resolveTls(settings).warnings).toEqual([]);
  });

  it.each<Record<string, string>>([
    { 'sasl.mechanism': '', 'sasl.jaas.config': '' },
    { 'ssl.truststore.location': '', 'ssl.keystore.key': ' ' },
  ])('may be empty if the protocol does not use them: %j', (settings) => {
    expect(resolve(settings).warnings).toEqual([expect.stringContaining('no effect')]);
  });

  it('may list a suite that Node lacks', () => {
    const { warnings } = resolveTls({
      'ssl.cipher.suites': 'TLS_AES_256_GCM_SHA384,SSL_RSA_WITH_RC4_128_MD5',
    });
    expect(warnings).toEqual([expect.stringContaining('does not support "SSL_RSA_WITH_RC4_128_MD5"')]);
  });

  it('are refused with a conversion command if a key has an outdated cipher', () => {
    expect(tlsProblemsOf(pemKey('../unusual-tls/client-des.key', 'key-secret'))).toEqual([
      expect.stringContaining('convert it with "openssl pkcs8'),
    ]);
  });

  it('are refused if an address asks for TLS, but the protocol has none', () => {
    const settings = { 'group.membership': 'coordinator', 'bootstrap.servers': 'kafka+ssl://localhost:9096' };
    expect(problemsOf(settings)).toEqual([expect.stringContaining('contains an address with SSL')]);
  });
});

describe('a large PEM trust store', () => {
  it.each([
    { name: 'certificates', text: fixture('ca.pem').repeat(2001) },
    { name: 'fragments', text: '-----BEGIN \\'.repeat(100_000) },
  ])('is refused with too many $name', ({ text }) => {
    expect(tlsProblemsOf({ 'ssl.truststore.location': files.text(text) })).toEqual([
      expect.stringContaining('it exceeds the limit of 2000 certificates'),
    ]);
  });
});
