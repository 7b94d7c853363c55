import { createHmac, pbkdf2Sync } from 'node:crypto';

import { StoreError, WrongPassword } from '../../../../lib/security/stores/javaStore';
import { readJks } from '../../../../lib/security/stores/jks';
import { readPkcs12 } from '../../../../lib/security/stores/pkcs12';
import { withKeywords } from '../../../support/keywords';
import {
  bag,
  certificateBag,
  integer,
  keyBag,
  octets,
  oid,
  pkcs12File,
  sequence,
} from '../../config/support/pkcs12Files';
import { resolveTls, tlsProblemsOf } from '../../config/support/securitySettings';
import { fixture, StoreFiles } from '../../config/support/tlsFixtures';

const files = new StoreFiles();
afterAll(() => files.remove());

const JKS = Buffer.from(fixture('trust.jks.base64'), 'base64');
const CLIENT = certificateBag('client.pem');
const SALT = Buffer.alloc(8, 1);

/** A key with 3DES that no password opens. */
const keyWithIterations = (count: number): Buffer =>
  bag(
    'encryptedKey',
    sequence(sequence(oid(1, 12, 1, 3), sequence(octets(SALT), integer(count))), octets(SALT)),
  );

describe('A PKCS12 file', () => {
  it('gives a key its chain, in whatever order and nesting the certificates are', () => {
    const nested = bag('nested', sequence(certificateBag('intermediate.pem'), certificateBag('server.pem')));
    const { keys } = readPkcs12(
      pkcs12File([certificateBag('ca.pem'), CLIENT, nested, keyBag('server.key')]),
      undefined,
    );
    expect(keys[0]?.open('').chain.map(({ subject }) => subject)).toEqual([
      'CN=localhost',
      'CN=test only intermediate CA',
      'CN=test only CA',
    ]);
  });

  it.each([
    ['aes-192-cbc', 'größe€'],
    ['des-ede3-cbc', 'key-secret'],
    ['camellia-256-cbc', 'key-secret'],
    ['aria-128-cbc', 'key-secret'],
  ])('can have a key with %s and its own password %j', (cipher, password) => {
    const file = pkcs12File([CLIENT, keyBag('client.key', password, cipher)]);
    const store = { 'ssl.keystore.location': files.bytes(file), 'ssl.keystore.password': 'store-secret' };
    expect(resolveTls({ ...store, 'ssl.key.password': password }).warnings).toEqual([]);
    expect(tlsProblemsOf(store)).toEqual([expect.stringMatching(/^ssl\.key\.password: is missing/)]);
  });

  it('never mistakes a wrong password for damage, even if the padding happens to fit', () => {
    const [key] = readPkcs12(pkcs12File([keyWithIterations(1)]), undefined).keys;
    for (let attempt = 0; attempt < 1000; attempt++)
      expect(() => key?.open(String(attempt))).toThrow(WrongPassword);
  });

  it('can have a checksum with PBMAC1', () => {
    const hmac = sequence(oid(2, 9));
    const derivation = sequence(oid(1, 5, 12), sequence(octets(SALT), integer(2), integer(32), hmac));
    const file = pkcs12File([CLIENT], (content) => {
      const sum = createHmac('sha256', pbkdf2Sync('right', SALT, 2, 32, 'sha256'))
        .update(content)
        .digest();
      return sequence(
        sequence(sequence(oid(1, 5, 14), sequence(derivation, hmac)), octets(sum)),
        octets(SALT),
      );
    });
    expect(readPkcs12(file, 'right').trusted).toHaveLength(1);
    expect(() => readPkcs12(file, 'wrong')).toThrow(WrongPassword);
  });

  it('with several keys causes a warning that says which is used', () => {
    const file = pkcs12File([
      keyBag('client.key'),
      keyBag('server.key'),
      certificateBag('server.pem'),
      CLIENT,
    ]);
    expect(resolveTls({ 'ssl.keystore.location': files.bytes(file) }).warnings).toEqual([
      withKeywords('ssl.keystore.location … 2 private keys … "CN=test only client"'),
    ]);
  });

  it("without certificates is no trust store, and does not fall back to Node's", () => {
    expect(tlsProblemsOf({ 'ssl.truststore.location': files.bytes(pkcs12File([])) })).toEqual([
      expect.stringContaining('it contains no trusted certificate'),
    ]);
  });
});

describe('A damaged store', () => {
  it.each([
    ['limit of 4194304 bytes', Buffer.concat([JKS], (4 << 20) + 1)],
    ['limit of 2000 entries', Buffer.from(JKS).fill(0xff, 8, 12)],
    ['limit of 2000 entries', pkcs12File(Array<Buffer>(2001).fill(bag('secret', sequence())))],
    ['limit of 3000000 iterations', pkcs12File([keyWithIterations(2 ** 31 - 1)])],
    ['a number of iterations is 0', pkcs12File([keyWithIterations(0)])],
    ['nested too deeply', pkcs12File([Buffer.alloc(100_000, '3080', 'hex')])],
    ['too many elements', pkcs12File([Buffer.alloc(200_002, '0500', 'hex')])],
    ['it ends too early', JKS.subarray(0, -1)],
    ['no certificate belongs to the private key', pkcs12File([keyBag('other.key'), CLIENT])],
  ])('is refused as a problem of the file: %s', (why, content) => {
    const settings = {
      'ssl.keystore.location': files.bytes(content),
      'ssl.keystore.password': 'store-secret',
    };
    expect(tlsProblemsOf(settings)).toEqual([expect.stringMatching(`^ssl.keystore.location: .*${why}`)]);
  });

  it('cannot spread its iterations over several steps', () => {
    const { keys } = readPkcs12(pkcs12File([2, 2_999_999].map(keyWithIterations)), undefined);
    expect(() => keys[0]?.open('x')).toThrow(WrongPassword);
    expect(() => keys[1]?.open('x')).toThrow('limit of 3000000 iterations');
  });

  describe.each([
    ['JKS', JKS, readJks],
    ['PKCS12', pkcs12File([keyBag('client.key', 'store-secret'), CLIENT]), readPkcs12],
  ])('in %s', (_name, content, read) => {
    it('is recognised wherever it is cut off', () => {
      for (const at of content.keys())
        expect(() => read(content.subarray(0, at), 'store-secret')).toThrow(StoreError);
    });

    it('causes no unexpected error, whichever byte is changed', () => {
      const unexpected: unknown[] = [];
      for (const [at, byte] of content.entries()) {
        const changed = Buffer.from(content).fill(byte ^ 0x81, at, at + 1);
        try {
          for (const key of read(changed, undefined).keys) key.open('store-secret');
        } catch (error) {
          if (!(error instanceof StoreError || error instanceof WrongPassword))
            unexpected.push({ at, error });
        }
      }
      expect(unexpected).toEqual([]);
    });
  });
});
