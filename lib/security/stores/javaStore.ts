import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';

export const MAX_ENTRIES = 2000;

/** The content of a JKS or PKCS12 file. */
export interface JavaStore {
  readonly certificates: readonly X509Certificate[];
  /** The certificates that are trusted if the file is used as a trust store. */
  readonly trusted: readonly X509Certificate[];
  readonly keys: readonly StoredKey[];
  /** A PKCS12 file without a MAC may open with a wrong password. */
  readonly lacksMac?: boolean;
}

/** A key stays encrypted until it is needed, because it may have a password of its own. */
export interface StoredKey {
  /** Undefined if only the key itself can tell which certificate belongs to it. */
  readonly certificate: X509Certificate | undefined;
  open(password: string): Identity;
}

export interface Identity {
  readonly key: KeyObject;
  /** The certificate of the key, then those of its issuers. */
  readonly chain: readonly [X509Certificate, ...X509Certificate[]];
}

/** Why a store cannot be used, in words that can follow a colon. */
export class StoreError extends Error {}

/** The password is wrong or missing. Neither format can tell this from a change to the bytes that it protects. */
export class WrongPassword extends Error {}

export function damaged(how: string): never {
  throw new StoreError(`it is damaged (${how})`);
}

export function unsupported(what: string): never {
  throw new StoreError(
    `it uses ${what}, which is not supported (convert it with "keytool -importkeystore -deststoretype PKCS12")`,
  );
}

export function checkEntryCount(count: number): void {
  if (count > MAX_ENTRIES) throw new StoreError(`it exceeds the limit of ${MAX_ENTRIES} entries`);
}

export function readCertificate(der: Buffer): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch {
    return damaged('a certificate cannot be read');
  }
}

export function readPrivateKey(der: Buffer): KeyObject {
  try {
    return createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  } catch {
    return damaged('a private key cannot be read');
  }
}

/** The first of the certificates that belongs to the key. */
export function certificateOf(key: KeyObject, candidates: readonly X509Certificate[]): X509Certificate {
  const found = candidates.find((certificate) => certificate.checkPrivateKey(key));
  if (!found) throw new StoreError('no certificate belongs to the private key');
  return found;
}

/** Both formats hash a password in this encoding. */
export function utf16be(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}
