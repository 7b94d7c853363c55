import { certificateBag, keyBag, pkcs12File } from '../support/pkcs12Files';
import { problemsOf, resolve, type GivenSettings } from '../support/securitySettings';
import { fixture, StoreFiles } from '../support/tlsFixtures';

const files = new StoreFiles();
afterAll(() => files.remove());

describe.each([
  ['truststore', 'JKS', files.binary('trust.jks'), 'store-secret'],
  ['keystore', 'PKCS12', files.binary('client.p12'), 'store-secret'],
  ['keystore', 'PEM', files.text(fixture('client-encrypted.key'), fixture('client.pem')), 'key-secret'],
])("ZooKeeper's %s in %s", (store, _format, path, password) => {
  const withPassword = (text: string): GivenSettings => ({
    'zookeeper.ssl.client.enable': 'true',
    [`zookeeper.ssl.${store}.location`]: path,
    [`zookeeper.ssl.${store}.password`]: text,
  });

  it('is opened with the password of the store', () => {
    const { zookeeper, warnings } = resolve(withPassword(password));
    expect(zookeeper.tls).toBeDefined();
    expect(warnings).toEqual([]);
  });

  it('causes an error that names only ZooKeeper settings if the password is wrong', () => {
    const problems = problemsOf(withPassword('key-secret-2'));
    expect(problems).toEqual([expect.stringContaining(`zookeeper.ssl.${store}.password: does not open`)]);
    expect(problems[0]).not.toContain(' ssl.');
  });
});

describe('A key with its own password, in a PKCS12 store without a MAC,', () => {
  const path = files.bytes(pkcs12File([keyBag('client.key', 'key-secret'), certificateBag('client.pem')]));

  it.each([
    ['zookeeper.', 'keytool -keypasswd'],
    ['', 'ssl.key.password: is missing, or ssl.keystore.password is wrong'],
  ])('in %sssl.keystore.location causes the advice: %s', (prefix, advice) => {
    const problems = problemsOf({
      'security.protocol': 'SSL',
      'zookeeper.ssl.client.enable': 'true',
      [`${prefix}ssl.keystore.location`]: path,
      [`${prefix}ssl.keystore.password`]: 'other',
    });
    expect(problems).toEqual([expect.stringContaining(advice)]);
  });
});
