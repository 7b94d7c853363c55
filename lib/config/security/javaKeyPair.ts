import type { X509Certificate } from 'node:crypto';

import { excerpt } from '../../common/excerpt';
import type { Identity, JavaStore, StoredKey } from '../../security/stores/javaStore';
import { openStore, passwordVariants, tryPasswords } from './openStore';
import { addProblem, isForBrokers, isRefused, warnNoEffect, type SecurityInput } from './securityInput';
import { addFileProblem, type KeyPair, type StoreFile } from './storeFile';

const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2';

/** Key and certificate from a JKS or PKCS12 file; undefined if a problem was reported. */
export function javaKeyPair(input: SecurityInput, file: StoreFile): KeyPair | undefined {
  const store = openStore(input, file);
  if (!store || isRefused(input, 'ssl.key.password')) return undefined;
  // Java chooses during the handshake, by the issuers that the server accepts. Node needs the key before.
  const stored =
    store.keys.find(({ certificate }) => !certificate || isForClientAuth(certificate)) ?? store.keys[0];
  if (!stored) {
    addFileProblem(input, file, 'it contains no private key');
    return undefined;
  }
  const identity = openKey(input, file, store, stored);
  if (!identity) return undefined;
  const { key, chain } = identity;
  if (store.keys.length > 1) {
    // A certificate that has only alternative names has no subject.
    const subject = (chain[0].subject as string | undefined) ?? '';
    input.warnings.push(
      `${input.nameOf('ssl.keystore.location')} contains ${store.keys.length} private keys; the one for ${excerpt(subject.replaceAll('\n', ', '))} is used.`,
    );
  }
  return {
    key: key.export({ type: 'pkcs8', format: 'pem' }),
    cert: chain.map(String).join(''),
    others: store.certificates.filter((certificate) => certificate !== chain[0]).map(String),
  };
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
  // keytool ignores -keypass for PKCS12, so settings often contain a key password that was never applied.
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
