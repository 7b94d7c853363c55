import { createPrivateKey, X509Certificate, type KeyObject } from 'node:crypto';

/** The maximum number of entries in a store. Each certificate of a chain counts as one. */
export const MAX_ENTRIES = 2000;

/** The content of a JKS or PKCS12 file. */
export interface JavaStore {
  readonly certificates: readonly X509Certificate[];
  /**
   * The certificates that are trusted if the file is used as a trust store. As in Java, these are each
   * `trustedCertEntry`, and the first certificate of each `PrivateKeyEntry`.
   */
  readonly trusted: readonly X509Certificate[];
  readonly keys: readonly StoredKey[];
  /**
   * True for a PKCS12 file without an integrity check (MAC). Opening such a file may succeed even with a wrong
   * password.
   */
  readonly lacksMac?: boolean;
}

/** A private key in a key store. It stays encrypted until `open` is called, because it may have its own password. */
export interface StoredKey {
  /**
   * The key's certificate. Undefined if the file does not say which certificate belongs to the key. In that case, the
   * matching certificate can be found only after the key has been decrypted.
   */
  readonly certificate: X509Certificate | undefined;
  open(password: string): Identity;
}

export interface Identity {
  readonly key: KeyObject;
  /** The certificate chain: first the key's own certificate, then the certificates of its issuers. */
  readonly chain: readonly [X509Certificate, ...X509Certificate[]];
}

/**
 * Thrown if a key store or trust store cannot be used. The message is a clause that the caller appends after a colon.
 */
export class StoreError extends Error {}

/**
 * Thrown if a store's password is wrong or missing. Corrupt data can cause this error too, because neither JKS nor
 * PKCS12 can tell the two cases apart.
 */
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

/** Returns the first candidate certificate that matches the private key. Throws if none matches. */
export function certificateOf(key: KeyObject, candidates: readonly X509Certificate[]): X509Certificate {
  const found = candidates.find((certificate) => certificate.checkPrivateKey(key));
  if (!found) throw new StoreError('no certificate belongs to the private key');
  return found;
}

/** Encodes a text in UTF-16BE, the encoding in which JKS and PKCS12 hash passwords. */
export function utf16be(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}
