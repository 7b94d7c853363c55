import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { readJks } from '../../../lib/security/stores/jks';
import { readPkcs12 } from '../../../lib/security/stores/pkcs12';
import { certificates, STORE_PASSWORD, type Certificates } from '../../support/cluster/certificates';
import { findJavaTool, runJavaTool } from '../../support/cluster/javaTools';
import { handshakeWith } from '../../support/tlsPeer';

const KEYTOOL_LIMIT_MS = 180_000;
const CLIENT = 'client of the specs';
const JAVA = Number(/\d+/.exec(execFileSync(findJavaTool('java'), ['--version'], { encoding: 'utf8' }))?.[0]);
const KEY_ALGORITHMS = ['RSA', 'RSASSA-PSS', 'EC', 'DSA', ...(JAVA >= 15 ? ['Ed25519', 'Ed448'] : [])];

const JKS = ['-storetype', 'JKS'];
const pkcs12 = (...properties: string[]): string[] => [
  ...['-storetype', 'PKCS12'],
  ...properties.map((property) => `-J-Dkeystore.pkcs12.${property}`),
];
const protectedBy = (cipher: string, mac: string): string[] =>
  pkcs12(`certProtectionAlgorithm=${cipher}`, `keyProtectionAlgorithm=${cipher}`, `macAlgorithm=${mac}`);

const folder = mkdtempSync(join(tmpdir(), 'java-stores-'));
let count = 0;
let made: Certificates;
let withAllKeys: string;

/** The name says JKS, whatever the format is. */
const newPath = (): string => join(folder, `${++count}.jks`);

async function keytool(args: readonly string[], store = newPath()): Promise<string> {
  const common = ['-J-XX:TieredStopAtLevel=1', '-noprompt', '-keystore', store, '-storepass', STORE_PASSWORD];
  await runJavaTool('keytool', [...args, ...common], KEYTOOL_LIMIT_MS);
  return store;
}

const copyOf = (source: string): string[] => [
  '-importkeystore',
  '-srckeystore',
  source,
  '-srcstorepass',
  STORE_PASSWORD,
];
const authority = (): string[] => ['-importcert', '-alias', 'authority', '-file', made.authority];
const newKey = (name: string, algorithm: string): string[] => [
  '-genkeypair',
  '-alias',
  name,
  '-dname',
  `CN=${name}`,
  '-keyalg',
  algorithm,
];

const trustStore = (path: string, password?: string): object => ({
  'ssl.truststore.location': path,
  'ssl.truststore.password': password,
});
const keyStore = (path: string, password = STORE_PASSWORD): object => ({
  'ssl.keystore.location': path,
  'ssl.keystore.password': password,
});

/** Who the client is to a server with a certificate from the same authority. */
async function clientWith(settings: object): Promise<string> {
  const server = {
    pfx: readFileSync(made.server),
    passphrase: STORE_PASSWORD,
    ca: readFileSync(made.authority),
  };
  return (await handshakeWith(server, { ...trustStore(made.authority), ...settings })).client;
}

beforeAll(async () => {
  made = await certificates();
  withAllKeys = newPath();
  for (const algorithm of KEY_ALGORITHMS) await keytool(newKey(algorithm, algorithm), withAllKeys);
});

afterAll(() => rmSync(folder, { recursive: true }));

describe.each([
  ['JKS', JKS, readJks],
  ['PKCS12', pkcs12(), readPkcs12],
  ['PKCS12 with RC2 and 3DES', pkcs12('legacy'), readPkcs12],
])('A store that keytool writes as %s', (_name, format, read) => {
  let trust: string;
  let keys: string;

  beforeAll(async () => {
    trust = await keytool([...authority(), ...format]);
    keys = await keytool([...copyOf(made.client), ...format]);
  });

  it.each([undefined, 'JKS', 'PKCS12'])(
    'verifies the server and identifies the client, with the type %s',
    async (type) => {
      const types = { 'ssl.truststore.type': type, 'ssl.keystore.type': type };
      expect(await clientWith({ ...trustStore(trust, STORE_PASSWORD), ...keyStore(keys), ...types })).toBe(
        CLIENT,
      );
    },
  );

  it('names the setting with the wrong password', async () => {
    await expect(clientWith(trustStore(trust, 'wrong'))).rejects.toThrow(
      'ssl.truststore.password: does not open',
    );
    await expect(clientWith(keyStore(keys, 'wrong'))).rejects.toThrow('ssl.keystore.password: does not open');
  });

  it('trusts the issuer of its key only if that has an entry of its own', async () => {
    const asBoth = (path: string): object => ({ ...trustStore(path, STORE_PASSWORD), ...keyStore(path) });
    await expect(clientWith(asBoth(keys))).rejects.toMatchObject({ code: 'SELF_SIGNED_CERT_IN_CHAIN' });
    const both = newPath();
    copyFileSync(keys, both);
    await keytool([...authority(), ...format], both);
    expect(await clientWith(asBoth(both))).toBe(CLIENT);
  });

  it('can contain keys of every algorithm', async () => {
    const store = read(readFileSync(await keytool([...copyOf(withAllKeys), ...format])), STORE_PASSWORD);
    const chains = store.keys.map((key) => key.open(STORE_PASSWORD).chain.map(({ subject }) => subject));
    expect(chains.sort()).toEqual(KEY_ALGORITHMS.map((algorithm) => [`CN=${algorithm}`]).sort());
  });
});

describe('A store from keytool', () => {
  it('can have a key with a password of its own', async () => {
    const store = keyStore(
      await keytool([...copyOf(made.client), ...JKS, '-srcalias', 'client', '-destkeypass', 'key-secret']),
    );
    expect(await clientWith({ ...store, 'ssl.key.password': 'key-secret' })).toBe(CLIENT);
    await expect(clientWith(store)).rejects.toThrow('ssl.key.password: is missing');
    await expect(clientWith({ ...store, 'ssl.key.password': 'wrong' })).rejects.toThrow(
      'ssl.key.password: does not open the key',
    );
  });

  it.each([
    ['JKS', JKS],
    ['PKCS12 without encryption', pkcs12('certProtectionAlgorithm=NONE', 'macAlgorithm=NONE')],
  ])('needs no password as a trust store in %s', async (_name, format) => {
    expect(await clientWith(trustStore(await keytool([...authority(), ...format])))).toBe('nobody');
  });

  it.each([
    ['PBEWithSHA1AndRC2_128', 'HmacPBESHA224'],
    ['PBEWithHmacSHA1AndAES_128', 'HmacPBESHA384'],
    ['PBEWithHmacSHA512AndAES_256', 'HmacPBESHA512/256'],
  ])('can be protected by %s and %s', async (cipher, mac) => {
    expect(
      await clientWith(keyStore(await keytool([...copyOf(made.client), ...protectedBy(cipher, mac)]))),
    ).toBe(CLIENT);
  });

  it('can have a secret key, an expired key and a server key before the one that is used', async () => {
    const store = await keytool(['-genseckey', '-alias', 'secret', '-keyalg', 'AES', '-keysize', '128']);
    await keytool([...newKey('expired', 'EC'), '-startdate', '-10d', '-validity', '5'], store);
    await keytool([...newKey('server', 'EC'), '-ext', 'eku=serverAuth'], store);
    expect(await clientWith(keyStore(await keytool(copyOf(made.client), store)))).toBe(CLIENT);
  });

  it.each([
    ['RC4', protectedBy('PBEWithSHA1AndRC4_128', 'HmacPBESHA1')],
    ['JCEKS', ['-storetype', 'JCEKS']],
  ])('with %s is refused with a way to convert it, not as a wrong password', async (_name, format) => {
    const store = await keytool([...copyOf(made.client), ...format]);
    await expect(clientWith(keyStore(store))).rejects.toThrow(
      /ssl\.keystore\.location: .*convert it with "keytool/,
    );
  });
});
