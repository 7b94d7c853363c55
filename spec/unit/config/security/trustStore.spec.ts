import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { withKeywords } from '../../../support/keywords';
import { resolveTls, tlsProblemsOf } from '../support/securitySettings';
import { fixture, fixturePath, StoreFiles } from '../support/tlsFixtures';

const CA = fixture('ca.pem');
const files = new StoreFiles();
afterAll(() => files.remove());

const oneLine = (pem: string): string => pem.trim().replaceAll('\n', ' ');

describe('A trust store', () => {
  it.each([
    ['a PEM file', { 'ssl.truststore.location': fixturePath('ca.pem') }],
    [
      'a file with several certificates',
      { 'ssl.truststore.location': files.text(CA, fixture('intermediate.pem')) },
    ],
    ['what keytool -list -rfc prints', { 'ssl.truststore.location': fixturePath('trust-keytool.txt') }],
    [
      'a file with Windows line breaks',
      { 'ssl.truststore.location': files.text(CA.replaceAll('\n', '\r\n')) },
    ],
    ['a JKS file without its password', { 'ssl.truststore.location': files.binary('trust.jks') }],
    [
      'a PKCS12 file',
      { 'ssl.truststore.location': files.binary('trust.pkcs12'), 'ssl.truststore.password': 'store-secret' },
    ],
    ['PEM text', { 'ssl.truststore.certificates': CA }],
    ['PEM text in a single line, as in a properties file', { 'ssl.truststore.certificates': oneLine(CA) }],
    ['PEM text without the last line break', { 'ssl.truststore.certificates': CA.trim() }],
  ])('can be %s', (_what, settings) => {
    const { security, warnings } = resolveTls(settings);
    expect(security.tls).toBeDefined();
    expect(warnings).toEqual([]);
  });

  it.each([
    [
      'that does not exist',
      '/nonexistent/ca.pem',
      `${JSON.stringify(resolve('/nonexistent/ca.pem'))} … does not exist`,
    ],
    ['below another file', `${fixturePath('ca.pem')}/x`, 'the file does not exist'],
    [
      'with a relative path',
      'nonexistent.pem',
      `cannot read ${JSON.stringify(join(process.cwd(), 'nonexistent.pem'))}`,
    ],
    ['that is a directory', tmpdir(), 'it is a directory'],
    ['that is empty', files.text(''), 'it is empty'],
    ['with other text', files.text('hello'), 'its format is unknown'],
    ['with only a key', fixturePath('client.key'), 'it contains no certificate'],
    [
      'with half a certificate',
      files.text(CA.slice(0, 200)),
      'certificate 1 is incomplete: its END line is missing',
    ],
    [
      'that was cut off in its second certificate',
      files.text(CA, CA.slice(0, -40)),
      'certificate 2 is incomplete: its END line is missing',
    ],
    [
      'that was cut off in its last line',
      files.text(CA, CA.trim().slice(0, -1)),
      'certificate 2 is incomplete',
    ],
    ['that was cut off in a BEGIN line', files.text(CA, CA.slice(0, 15)), 'certificate 2 is incomplete'],
    [
      'with half a certificate between two',
      files.text(CA, CA.slice(0, 200), '\n', CA),
      'certificate 2 is incomplete',
    ],
    [
      'whose second certificate lacks its start',
      files.text(CA, CA.slice(200), CA),
      'certificate 2 is incomplete: its BEGIN line is missing',
    ],
    [
      'whose second certificate lacks lines in the middle',
      files.text(CA, CA.split('\n').toSpliced(3, 2).join('\n')),
      'certificate 2 cannot be read (',
    ],
    ['with a broken certificate', files.text(CA, CA.replace('MII', 'AAA')), 'certificate 2 cannot be read'],
    [
      'in binary form (DER)',
      files.bytes(Buffer.from(CA.split('\n').slice(1, -2).join(''), 'base64')),
      '"openssl x509 -in ca.der',
    ],
  ])('cannot be a file %s', (_what, path, why) => {
    const problems = tlsProblemsOf({ 'ssl.truststore.location': path });
    expect(problems).toEqual([withKeywords(why)]);
    expect(problems[0]).toMatch(
      /^ssl\.truststore\.location: .*; expected a JKS, PKCS12 or PEM file with certificates/,
    );
  });

  it.each([
    ['trust.pkcs12', {}, 'is missing; expected the password of "'],
    ['trust.pkcs12', { 'ssl.truststore.password': 'x' }, 'does not open "'],
    ['trust.jks', { 'ssl.truststore.password': 'x' }, 'does not open "'],
    ['trust.jks', { 'ssl.truststore.pasword': 'x' }, 'is missing (found "ssl.truststore.pasword" instead)'],
  ])('in %s is not opened with %j', (name, settings, why) => {
    expect(tlsProblemsOf({ 'ssl.truststore.location': files.binary(name), ...settings })).toEqual([
      expect.stringContaining(`ssl.truststore.password: ${why}`),
    ]);
  });

  it.each([
    ['/etc/ca.pem', 'it is not PEM'],
    [CA.replaceAll('\n', '\\n'), String.raw`it contains the characters \n instead of line breaks`],
    [fixture('client.key'), 'it contains no certificate'],
    [CA + CA.slice(0, 200), 'certificate 2 is incomplete'],
    [oneLine(CA + CA.slice(0, 200)), 'certificate 2 is incomplete'],
  ])('cannot be the text %j', (text, why) => {
    expect(tlsProblemsOf({ 'ssl.truststore.certificates': text })).toEqual([
      expect.stringMatching(/^ssl\.truststore\.certificates: got a string of \d+ characters \(hidden\): /),
    ]);
    expect(tlsProblemsOf({ 'ssl.truststore.certificates': text })[0]).toContain(why);
  });

  it('is either a file or a text', () => {
    const settings = { 'ssl.truststore.location': '/nonexistent', 'ssl.truststore.certificates': CA };
    expect(tlsProblemsOf(settings)).toEqual([
      withKeywords('ssl.truststore.certificates: … ssl.truststore.location … only one'),
    ]);
    expect(tlsProblemsOf({ 'ssl.truststore.location': CA })).toEqual([
      withKeywords('ssl.truststore.location: … (hidden) … ssl.truststore.certificates'),
    ]);
  });

  it('is not shown if its text, without the first line, is given instead of its path', () => {
    const text = fixture('client.key').split('\n').slice(1, -2).join('\n');
    const problems = tlsProblemsOf({ 'ssl.truststore.location': text });
    expect(problems.join()).not.toContain(text.slice(0, 10));
    expect(problems).toEqual([withKeywords(`ssl.truststore.location: … ${text.length} characters (hidden)`)]);
  });

  it('in PEM format ignores a password, with a warning', () => {
    const settings = { 'ssl.truststore.certificates': CA, 'ssl.truststore.password': 'x' };
    expect(resolveTls(settings).warnings).toEqual([
      withKeywords('ssl.truststore.password … no effect … PEM'),
    ]);
  });

  it('of an unsupported type causes a single error, whatever the file contains', () => {
    const settings = { 'ssl.truststore.type': 'BCFKS', 'ssl.truststore.location': files.binary('trust.jks') };
    expect(tlsProblemsOf(settings)).toEqual([expect.stringMatching(/^ssl\.truststore\.type: got "BCFKS"/)]);
  });
});
