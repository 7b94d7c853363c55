import { handshakeWith, type Handshake } from '../../../support/tlsPeer';
import { certificateBag, keyBag, pkcs12File } from '../support/pkcs12Files';
import type { GivenSettings } from '../support/securitySettings';
import { fixture, StoreFiles } from '../support/tlsFixtures';

const files = new StoreFiles();
afterAll(() => files.remove());

/** Its certificate comes with the intermediate one. */
const SERVER = {
  key: fixture('server.key'),
  cert: fixture('server.pem') + fixture('intermediate.pem'),
  ca: fixture('ca.pem'),
};

const handshake = (settings: GivenSettings): Promise<Handshake> => handshakeWith(SERVER, settings);

const CA = { 'ssl.truststore.certificates': fixture('ca.pem') };

describe('A TLS connection', () => {
  it('accepts only certificates that the trust store covers', async () => {
    await expect(handshake(CA)).resolves.toMatchObject({ client: 'nobody', version: 'TLSv1.3' });
    await expect(handshake({})).rejects.toMatchObject({ code: 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY' });
    const other = { 'ssl.truststore.certificates': fixture('client.pem') };
    await expect(handshake(other)).rejects.toMatchObject({ code: expect.any(String) as string });
  });

  it('trusts the issuer in a key store only with the type PKCS12 and without a trust store', async () => {
    const file = pkcs12File([keyBag('client.key'), certificateBag('client.pem'), certificateBag('ca.pem')]);
    const store = { 'ssl.keystore.location': files.bytes(file) };
    const typed = { ...store, 'ssl.keystore.type': 'PKCS12' };
    await expect(handshake(typed)).resolves.toMatchObject({ client: 'test only client' });
    for (const settings of [store, { ...typed, 'ssl.truststore.certificates': fixture('client.pem') }]) {
      await expect(handshake(settings)).rejects.toMatchObject({ code: 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY' });
    }
  });

  it('accepts an intermediate certificate in the trust store, as Java does, from Node 20.18 on', async () => {
    const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
    const isSupported = major > 22 || (major === 22 && minor >= 9) || (major === 20 && minor >= 18);
    const outcome = handshake({ 'ssl.truststore.certificates': fixture('intermediate.pem') });
    const result = outcome.then(
      () => 'trusted',
      (error: unknown) => (error as { readonly code: string }).code,
    );
    expect(await result).toBe(isSupported ? 'trusted' : 'UNABLE_TO_GET_ISSUER_CERT');
  });

  it.each<[string, GivenSettings]>([
    [
      'PEM text',
      { 'ssl.keystore.key': fixture('client.key'), 'ssl.keystore.certificate.chain': fixture('client.pem') },
    ],
    [
      'a PEM file with an encrypted key',
      {
        'ssl.keystore.location': files.text(fixture('client.pem'), fixture('client-encrypted.key')),
        'ssl.key.password': 'key-secret',
      },
    ],
    [
      'a PKCS12 file',
      {
        'ssl.keystore.type': 'PKCS12',
        'ssl.keystore.location': files.binary('client.p12'),
        'ssl.keystore.password': 'store-secret',
      },
    ],
  ])('sends the client certificate from %s', async (_what, settings) => {
    await expect(handshake({ ...CA, ...settings })).resolves.toMatchObject({ client: 'test only client' });
  });

  it.each([
    ['TLSv1.2', undefined, 'TLSv1.2', 'ECDHE-ECDSA-AES128-GCM-SHA256'],
    ['TLSv1.3', undefined, 'TLSv1.3', 'TLS_AES_256_GCM_SHA384'],
    [undefined, 'TLS_AES_128_GCM_SHA256', 'TLSv1.3', 'TLS_AES_128_GCM_SHA256'],
    [undefined, 'TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'TLSv1.2', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ])('uses the configured versions and suites: %s, %s', async (versions, suites, version, cipher) => {
    const settings = { ...CA, 'ssl.enabled.protocols': versions, 'ssl.cipher.suites': suites };
    await expect(handshake(settings)).resolves.toMatchObject({ version, cipher });
  });
});
