import { type X509Certificate, createPrivateKey, type KeyObject } from 'node:crypto';

import { javaTrim } from '../../common/javaString';
import { hiddenValue } from '../../common/shownValue';
import type { Identity, JavaStore, StoredKey } from '../../security/stores/javaStore';
import type { ConfigKey } from '../configTable';
import { openStore, passwordVariants, tryPasswords } from './openStore';
import { certificatesOf, opensslReason, pemParts, shownSubject, whyMissing, type PemBlock } from './pem';
import { addProblem, isForBrokers, isRefused, warnNoEffect, type SecurityInput } from './securityInput';
import { readStoreFile, type KeyPair, addFileProblem, type StoreFile, STORE_ROLES } from './storeFile';

/** The maximum number of keys to try from one key store. Each key that a server rejects costs a connection attempt. */
const MAX_KEYS = 8;

/**
 * Returns the client's keys with their certificates, in the order in which to try them. The list is empty if there is
 * no key store, or if a problem was reported.
 */
export function keyPairs(input: SecurityInput): readonly KeyPair[] {
  // An unsupported `ssl.keystore.type` has already been reported, so do not try to read the store.
  if (isRefused(input, 'ssl.keystore.type')) return [];
  const type = input.valueOf('ssl.keystore.type');
  const before = input.problems.length;
  checkCombination(input, type);
  if (input.problems.length > before) return [];
  const file = readStoreFile(input, 'keystore');
  if (!file && input.isGiven('ssl.keystore.location')) return [];
  if (file && file.kind !== 'PEM') return javaKeyPairs(input, file);
  if (input.isGiven('ssl.keystore.password') && isForBrokers(input)) {
    const wrong = 'is given for a PEM key store, which has no password';
    addProblem(input, 'ssl.keystore.password', wrong, 'the password of the key in ssl.key.password');
    return [];
  }
  const pair = pemKeyPair(input, file);
  return pair ? [pair] : [];
}

/** Reports the same invalid combinations of key store settings as the Java clients do. */
function checkCombination(input: SecurityInput, type = 'PEM'): void {
  const has = (name: ConfigKey): boolean => input.isGiven(name);
  const location = has('ssl.keystore.location');
  const inline = (['ssl.keystore.key', 'ssl.keystore.certificate.chain'] as const).filter(has);
  const isEmpty = !location && inline.length === 0;
  if (location && inline.length > 0) {
    const wrong = `is given together with ${inline.join(' and ')}`;
    addProblem(input, 'ssl.keystore.location', wrong, 'either a file or PEM text');
  } else if (type !== 'PEM' && inline.length > 0) {
    addProblem(input, 'ssl.keystore.type', `is ${type}, but ${inline.join(' and ')} must be PEM`, 'PEM');
  } else if (inline.length === 1) {
    const missing = inline[0] === 'ssl.keystore.key' ? 'ssl.keystore.certificate.chain' : 'ssl.keystore.key';
    addProblem(
      input,
      missing,
      `is missing${input.hintFor(missing)}, but ${inline[0]} is given`,
      'both or none',
    );
  }
  const password = 'ssl.keystore.password';
  if (has(password) && isEmpty) {
    addProblem(
      input,
      password,
      `is given without ${input.nameOf('ssl.keystore.location')}${input.hintFor('ssl.keystore.location')}`,
      'both or none',
    );
  }
  if (has('ssl.key.password') && isEmpty) warnNoEffect(input, ['ssl.key.password'], 'there is no key');
}

const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2';

/** Reads keys and certificates from a JKS or PKCS12 file. Returns an empty list if a problem was reported. */
function javaKeyPairs(input: SecurityInput, file: StoreFile): KeyPair[] {
  const store = openStore(input, file);
  if (!store || isRefused(input, 'ssl.key.password')) return [];
  // Skip keys whose certificate has expired or is not for clients. If that leaves none, use the first key anyway.
  const suitable = store.keys.filter(({ certificate }) => !certificate || isForClientAuth(certificate));
  const [stored = store.keys[0], ...spare] = suitable.slice(0, MAX_KEYS);
  if (!stored) {
    addFileProblem(input, file, 'it contains no private key');
    return [];
  }
  const first = openKey(input, file, store, stored);
  if (!first) return [];
  // Open the store's other keys, which serve as fallbacks if a server rejects the first key. Silently skip those that
  // cannot be opened, because a key with a different password is not meant for this client.
  const more = spare.flatMap(
    (key) => openKey({ ...input, problems: [], warnings: [] }, file, store, key) ?? [],
  );
  if (store.keys.length > 1) {
    const rest = more.length > 0 ? ', and the next one if a server rejects it' : '';
    input.warnings.push(
      `${input.nameOf('ssl.keystore.location')} contains ${store.keys.length} private keys; the one for ${shownSubject(first.chain[0])} is used${rest}.`,
    );
  }
  return [first, ...more].map(({ key, chain }) => ({
    key: key.export({ type: 'pkcs8', format: 'pem' }),
    cert: chain.map(String).join(''),
    others: store.certificates.filter((certificate) => certificate !== chain[0]).map(String),
  }));
}

function isForClientAuth(certificate: X509Certificate): boolean {
  // A certificate that lists no purposes is valid for any purpose.
  const purposes = (certificate.keyUsage as string[] | undefined) ?? [CLIENT_AUTHENTICATION];
  return purposes.includes(CLIENT_AUTHENTICATION) && Date.parse(certificate.validTo) > Date.now();
}

function openKey(
  input: SecurityInput,
  file: StoreFile,
  store: JavaStore,
  stored: StoredKey,
): Identity | undefined {
  const name = 'ssl.key.password';
  const keyPassword = input.valueOf(name);
  const own = passwordVariants(keyPassword);
  // Also try the store's password for the key if `ssl.key.password` is not set, or if the store is a PKCS12 file. In a
  // PKCS12 file, the key is often encrypted with the store's password, because keytool ignores its -keypass option for
  // that format.
  const mayShare = keyPassword === undefined || file.kind === 'PKCS12';
  const shared = mayShare ? passwordVariants(input.valueOf('ssl.keystore.password') ?? '') : [];
  const opened = tryPasswords(input, file, new Set([...own, ...shared]), (password) => ({
    ...stored.open(password),
    password,
  }));
  if (opened !== 'locked') {
    if (opened && keyPassword !== undefined && !own.includes(opened.password)) {
      warnNoEffect(input, [name], 'the key has the password of the store');
    }
    return opened;
  }
  if (keyPassword === undefined) {
    const missing = input.isGiven('ssl.keystore.password') ? name : 'ssl.keystore.password';
    const orWrong = missing === name && store.lacksMac ? ', or ssl.keystore.password is wrong' : '';
    addProblem(
      input,
      missing,
      `is missing${input.hintFor(missing)}${orWrong}`,
      `the password of the key in ${file.path}`,
    );
  } else {
    const expected = isForBrokers(input)
      ? 'the password of that key'
      : 'one password for both the key and the store (change that of the key with "keytool -keypasswd")';
    addProblem(input, name, `does not open the key in ${file.path}`, expected);
  }
  return undefined;
}

/** PEM text from a setting or a file, with the wording that error messages use to refer to it. */
interface Source {
  readonly name: ConfigKey;
  readonly text: string;
  /** The start of an error message about this text. */
  readonly subject: string;
  readonly expected: string;
}

/**
 * Reads a key and its certificate chain from a PEM file, or from the two inline PEM settings. Returns undefined if
 * neither is configured, or if a problem was reported.
 */
function pemKeyPair(input: SecurityInput, file: StoreFile | undefined): KeyPair | undefined {
  const sources = file ? sourcesInFile(file) : sourcesInText(input);
  if (!sources) return undefined;
  const key = privateKey(input, sources.key);
  const found = certificatesOf(sources.chain.text);
  if ('wrong' in found) {
    addSourceProblem(input, sources.chain, found.wrong);
    return undefined;
  }
  if (!key) return undefined;
  const fitting = found.certificates.findIndex((certificate) => certificate.checkPrivateKey(key));
  if (fitting !== 0) {
    const which = fitting === -1 ? 'no certificate' : 'a certificate other than the first';
    addSourceProblem(input, sources.chain, `${which} belongs to the private key`);
    return undefined;
  }
  return {
    cert: found.texts.join(''),
    key: key.export({ type: 'pkcs8', format: 'pem' }),
  };
}

function sourcesInFile({ path, content }: StoreFile): Record<'key' | 'chain', Source> {
  const source: Source = {
    name: 'ssl.keystore.location',
    text: content.toString('utf8'),
    subject: `${path} cannot be used`,
    expected: STORE_ROLES.keystore.expected,
  };
  return { key: source, chain: source };
}

function sourcesInText(input: SecurityInput): Record<'key' | 'chain', Source> | undefined {
  const key = sourceInText(input, 'ssl.keystore.key', 'PEM text with one private key');
  const chain = sourceInText(
    input,
    'ssl.keystore.certificate.chain',
    'PEM text that starts with the certificate of the key',
  );
  return key && chain && { key, chain };
}

function sourceInText(
  input: SecurityInput,
  name: 'ssl.keystore.key' | 'ssl.keystore.certificate.chain',
  expected: string,
): Source | undefined {
  const text = input.valueOf(name);
  return text === undefined ? undefined : { name, text, subject: `got ${hiddenValue(text)}`, expected };
}

function privateKey(input: SecurityInput, source: Source): KeyObject | undefined {
  const parts = pemParts(source.text);
  const [block, ...others] = parts.filter(({ label }) => label.endsWith('PRIVATE KEY'));
  if (!block) {
    addSourceProblem(input, source, whyMissing(parts.length, 'private key'));
    return undefined;
  }
  if (!block.isComplete) {
    addSourceProblem(input, source, `the private key ${block.wrong}`);
    return undefined;
  }
  if (others.length > 0) {
    addSourceProblem(input, source, `it contains ${others.length + 1} private keys`);
    return undefined;
  }
  if (isRefused(input, 'ssl.key.password')) return undefined;
  const place = input.nameOf(source.name);
  const password = input.valueOf('ssl.key.password');
  if (block.isEncrypted && password === undefined) {
    const wrong = `is missing${input.hintFor('ssl.key.password')}`;
    addProblem(input, 'ssl.key.password', wrong, `the password of the encrypted key in ${place}`);
    return undefined;
  }
  if (!block.isEncrypted && password !== undefined) {
    warnNoEffect(input, ['ssl.key.password'], `the key in ${place} is not encrypted`);
  }
  try {
    return decryptedKey(block, password ?? '');
  } catch (error) {
    const reason = opensslReason(error);
    if (block.isEncrypted && /decrypt/.test(reason)) {
      const wrong = `does not open the key in ${place} (${reason})`;
      addProblem(input, 'ssl.key.password', wrong, 'the password of that key');
    } else {
      const advice = block.isEncrypted ? OUTDATED_CIPHER : '';
      addSourceProblem(input, source, `the private key cannot be read (${reason})${advice}`);
    }
    return undefined;
  }
}

const OUTDATED_CIPHER =
  '; if it is encrypted with DES, RC2 or RC4, which Node no longer has, convert it with ' +
  '"openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider default -in old.pem -out new.pem"';

/**
 * Decrypts a private key. If the exact password fails, tries again with the password trimmed, because the Java clients
 * trim it.
 */
function decryptedKey({ text: key }: PemBlock, password: string): KeyObject {
  try {
    return createPrivateKey({ key, passphrase: password });
  } catch {
    return createPrivateKey({ key, passphrase: javaTrim(password) });
  }
}

function addSourceProblem(input: SecurityInput, { name, subject, expected }: Source, wrong: string): void {
  addProblem(input, name, `${subject}: ${wrong}`, expected);
}
