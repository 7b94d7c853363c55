import { resolve } from 'node:path';

import { keywords, withKeywords } from '../../../support/keywords';
import { resolveTls, tlsProblemsOf, type GivenSettings } from '../support/securitySettings';
import { fixture, StoreFiles } from '../support/tlsFixtures';

const KEY = fixture('client.key');
const ENCRYPTED = fixture('client-encrypted.key');
const TRADITIONAL = fixture('client-traditional.key');
const CERTIFICATE = fixture('client.pem');
const CA = fixture('ca.pem');
const files = new StoreFiles();
afterAll(() => files.remove());

const location = (path: string): GivenSettings => ({ 'ssl.keystore.location': path });
const inline = (key: string, chain = CERTIFICATE): GivenSettings => ({
  'ssl.keystore.key': key,
  'ssl.keystore.certificate.chain': chain,
});
const pkcs12 = (path: string, password?: string): GivenSettings => ({
  'ssl.keystore.type': 'pkcs12',
  'ssl.keystore.location': path,
  'ssl.keystore.password': password,
});
const PASSWORD = { 'ssl.key.password': 'key-secret' };
const oneLine = (pem: string): string => pem.trim().replaceAll('\n', ' ');

describe('A key store', () => {
  it.each<[string, GivenSettings]>([
    ['one PEM file', location(files.text(KEY, CERTIFICATE, CA))],
    ['one PEM file, the certificate first', location(files.text(CERTIFICATE, KEY))],
    ['one PEM file with an encrypted key', { ...location(files.text(ENCRYPTED, CERTIFICATE)), ...PASSWORD }],
    ['PEM text', inline(KEY)],
    ['PEM text in a single line', inline(oneLine(KEY), oneLine(CERTIFICATE + CA))],
    ['PEM text with an encrypted key', { ...inline(oneLine(ENCRYPTED)), ...PASSWORD }],
    ['PEM text with a key in the older encrypted format', { ...inline(TRADITIONAL), ...PASSWORD }],
    ['a PEM file with another type', pkcs12(files.text(KEY, CERTIFICATE))],
    ['a PKCS12 file with RC2', pkcs12(files.binary('client-legacy.p12'), 'store-secret')],
    [
      'a PKCS12 file with a space after its password, as in Java',
      pkcs12(files.binary('client.p12'), 'store-secret '),
    ],
    ['a PKCS12 file', pkcs12(files.binary('client.p12'), 'store-secret')],
    [
      'a PKCS12 file whose password is given twice, as in Java',
      { ...pkcs12(files.binary('client.p12'), 'store-secret'), 'ssl.key.password': 'store-secret' },
    ],
  ])('can be %s', (_what, settings) => {
    const { security, warnings } = resolveTls(settings);
    expect(security.tls).toBeDefined();
    expect(warnings).toEqual([]);
  });

  it.each<[string, GivenSettings, string]>([
    [
      'a file that does not exist',
      location('/nonexistent'),
      `ssl.keystore.location: cannot read ${JSON.stringify(resolve('/nonexistent'))}`,
    ],
    ['PEM text as location', location(KEY), 'belongs in ssl.keystore.key and ssl.keystore.certificate.chain'],
    ['a file without a key', location(files.text(CERTIFICATE)), 'it contains no private key'],
    ['a file without a certificate', location(files.text(KEY)), 'it contains no certificate'],
    ['a file with two keys', location(files.text(KEY, KEY, CERTIFICATE)), 'it contains 2 private keys'],
    ['other text', location(files.text('hello')), 'format is unknown … JKS, PKCS12 or PEM'],
    ['JKS without a key', location(files.binary('trust.jks')), 'it contains no private key'],
    [
      'PKCS12 without a key',
      pkcs12(files.binary('trust.pkcs12'), 'store-secret'),
      'it contains no private key',
    ],
    [
      'PKCS12 with RC2 and a wrong password',
      pkcs12(files.binary('client-legacy.p12'), 'store-secret-2'),
      'ssl.keystore.password: does not open "',
    ],
    [
      'PKCS12 with a wrong password',
      pkcs12(files.binary('client.p12'), 'store-secret-2'),
      'ssl.keystore.password: does not open "',
    ],
    [
      'PKCS12 without a password',
      pkcs12(files.binary('client.p12')),
      'ssl.keystore.password: is missing; expected',
    ],
    [
      'an encrypted key without a password',
      inline(ENCRYPTED),
      'ssl.key.password: … missing … ssl.keystore.key',
    ],
    [
      'a key in the older encrypted format without a password',
      inline(TRADITIONAL),
      'ssl.key.password: is missing',
    ],
    [
      'an encrypted key with a wrong password',
      { ...inline(ENCRYPTED), 'ssl.key.password': 'key-secret-2' },
      'ssl.key.password: … ssl.keystore.key … bad decrypt',
    ],
    ['half a key', inline(KEY.slice(0, 100)), 'the private key is incomplete: its END line'],
    ['a key without its start', inline(KEY.slice(30)), 'the private key is incomplete: its BEGIN line'],
    [
      'a file with half a key',
      location(files.text(CERTIFICATE, KEY.slice(0, 100))),
      'the private key is incomplete',
    ],
    [
      'a chain that was cut off',
      inline(KEY, CERTIFICATE + CA.slice(0, 200)),
      'ssl.keystore.certificate.chain: got a string of ' +
        `${CERTIFICATE.length + 200} characters (hidden): certificate 2 is incomplete`,
    ],
    [
      'a chain with a broken certificate',
      inline(KEY, CERTIFICATE + CA.replace('MII', 'AAA')),
      'certificate 2 cannot be read',
    ],
    [
      'a file that was cut off in its chain',
      location(files.text(KEY, CERTIFICATE, CA.slice(0, 200))),
      'certificate 2 is incomplete',
    ],
    ['a broken key', inline(KEY.replace('MIG', 'AAA')), 'the private key cannot be read'],
    ['a certificate as key', inline(CERTIFICATE), 'ssl.keystore.key: got a string of'],
    ['a key as certificate', inline(KEY, KEY), 'ssl.keystore.certificate.chain: got a string of'],
    [
      'a key that belongs to another certificate',
      inline(fixture('other.key')),
      'no certificate belongs … PEM text',
    ],
    [
      'a chain in the wrong order',
      inline(KEY, CA + CERTIFICATE),
      'a certificate other than the first belongs to',
    ],
    [
      'a key that belongs to another certificate, in a file',
      location(files.text(fixture('other.key'), CERTIFICATE)),
      'no certificate belongs … PEM file',
    ],
    [
      'a key alone',
      { 'ssl.keystore.key': KEY },
      'ssl.keystore.certificate.chain: is missing, but ssl.keystore.key',
    ],
    [
      'a certificate alone',
      { 'ssl.keystore.certificate.chain': CERTIFICATE },
      'ssl.keystore.key: is missing, but ssl.keystore.certificate.chain',
    ],
    [
      'both a file and text',
      { ...location('/nonexistent'), ...inline(KEY) },
      'ssl.keystore.location: … together … ssl.keystore.key … ssl.keystore.certificate.chain',
    ],
    ['text as PKCS12', { ...inline(KEY), 'ssl.keystore.type': 'PKCS12' }, 'must be PEM; expected PEM'],
    [
      'a store password for PEM',
      { ...inline(KEY), 'ssl.keystore.password': 'x' },
      'ssl.keystore.password: is given for a PEM key store',
    ],
    [
      'a password without a store',
      { 'ssl.keystore.password': 'x' },
      'ssl.keystore.password: is given without ssl.keystore.location',
    ],
    [
      'the type BCFKS, whatever the file contains',
      { ...location(files.binary('trust.jks')), 'ssl.keystore.type': 'BCFKS' },
      'ssl.keystore.type: got "BCFKS"',
    ],
  ])('cannot be %s', (_what, settings, why) => {
    expect(tlsProblemsOf(settings)).toEqual([withKeywords(why)]);
  });

  it('in a file appears in messages with its path', () => {
    const path = files.text(CERTIFICATE);
    expect(tlsProblemsOf(location(path))[0]).toMatch(
      keywords(`ssl.keystore.location: … ${JSON.stringify(path)} … no private key`),
    );
  });

  it.each<[string, GivenSettings, string]>([
    ['no key', PASSWORD, 'no key'],
    ['a key that is not encrypted', { ...inline(KEY), ...PASSWORD }, 'ssl.keystore.key … not encrypted'],
    [
      'PKCS12',
      { ...pkcs12(files.binary('client.p12'), 'store-secret'), ...PASSWORD },
      'password of the store',
    ],
  ])('causes a warning if a key password is given for %s', (_what, settings, why) => {
    expect(resolveTls(settings).warnings).toEqual([withKeywords(`ssl.key.password … no effect … ${why}`)]);
  });
});
