import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { resolve } from 'node:path';

import { quotedPath } from '../../common/excerpt';
import { hiddenValue } from '../../common/shownValue';
import { looksLikePath } from '../misplacedSecrets';
import { readProblem } from '../readProblem';
import { isPem } from './pem';
import { addProblem, isForBrokers, type SecurityInput } from './securityInput';

/** The size limit of a key store or trust store, 4 MiB. */
const MAX_FILE_BYTES = 4 << 20;

/** The client's key and certificate chain, as PEM. */
export interface KeyPair {
  /** The private key, already decrypted so that Node does not need the password. */
  readonly key: string | Buffer;
  readonly cert: string;
  /** All certificates in a JKS or PKCS12 file besides the client's own. */
  readonly others?: readonly string[];
}

export const STORE_ROLES = {
  truststore: {
    expected: 'a JKS, PKCS12 or PEM file with certificates',
    inline: 'ssl.truststore.certificates',
  },
  keystore: {
    expected: 'a JKS, PKCS12 or PEM file with a private key and its certificate',
    inline: 'ssl.keystore.key and ssl.keystore.certificate.chain',
  },
} as const;

export interface StoreFile {
  readonly role: keyof typeof STORE_ROLES;
  /** The absolute path in quotes, for use in messages. */
  readonly path: string;
  readonly content: Buffer;
  readonly kind: 'JKS' | 'PKCS12' | 'PEM';
}

/** Reads a key store or trust store file. Returns undefined if no location is set, or if a problem was reported. */
export function readStoreFile(input: SecurityInput, role: StoreFile['role']): StoreFile | undefined {
  const name = `ssl.${role}.location` as const;
  const { expected, inline } = STORE_ROLES[role];
  const location = input.valueOf(name);
  if (location === undefined) return undefined;
  if (isPem(location)) {
    // The location contains PEM text instead of a path. Do not show it, because it may be a private key.
    addProblem(
      input,
      name,
      `got PEM text (hidden), which belongs in ${isForBrokers(input) ? inline : 'a file'}`,
      expected,
    );
    return undefined;
  }
  const path = quotedPath(resolve(location));
  try {
    if (!input.mayOpenPipes && !statSync(location).isFile()) throw new Error('it is not a regular file');
    const content = firstBytes(location, MAX_FILE_BYTES + 1);
    const kind = kindOf(content);
    if (typeof kind === 'string') return { role, path, content, kind };
    addFileProblem(input, { role, path }, kind.wrong);
  } catch (error) {
    // If the location does not look like a path, it may be a misplaced secret. In that case, show neither the location
    // nor the system's error message, which quotes it.
    const wrong = looksLikePath(location)
      ? `cannot read ${path}: ${readProblem(error)}`
      : `got ${hiddenValue(location)}, which is not the path of a readable file`;
    addProblem(input, name, wrong, expected);
  }
  return undefined;
}

export function addFileProblem(
  input: SecurityInput,
  { role, path }: Pick<StoreFile, 'role' | 'path'>,
  wrong: string,
): void {
  addProblem(input, `ssl.${role}.location`, `${path} cannot be used: ${wrong}`, STORE_ROLES[role].expected);
}

/** Reads up to `limit` bytes. It does not rely on the file's size, because the path may be a pipe. */
function firstBytes(path: string, limit: number): Buffer {
  const file = openSync(path, 'r');
  try {
    const bytes = Buffer.alloc(limit);
    let length = 0;
    let count: number;
    do {
      count = readSync(file, bytes, length, limit - length, null);
      length += count;
    } while (count > 0 && length < limit);
    return bytes.subarray(0, length);
  } finally {
    closeSync(file);
  }
}

/**
 * Detects the format of a store from its content. The file name is unreliable: since Java 9, keytool writes PKCS12 even
 * to a file called truststore.jks.
 */
function kindOf(content: Buffer): StoreFile['kind'] | { readonly wrong: string } {
  if (content.length === 0) return { wrong: 'it is empty' };
  if (content.length > MAX_FILE_BYTES) return { wrong: `it exceeds the limit of ${MAX_FILE_BYTES} bytes` };
  const start = content.toString('hex', 0, 12);
  if (start.startsWith('feedfeed')) return 'JKS';
  // A PKCS12 file starts with an ASN.1 SEQUENCE tag, its length, and the version number 3.
  if (/^30([0-7].|80|81.{2}|82.{4}|83.{6}|84.{8})020103/.test(start)) return 'PKCS12';
  if (isPem(content.toString('latin1'))) return 'PEM';
  if (start.startsWith('cececece')) {
    return { wrong: 'it is a JCEKS file (convert it with "keytool -importkeystore -deststoretype PKCS12")' };
  }
  if (start.startsWith('308')) {
    return {
      wrong: 'it is in binary form (convert a certificate with "openssl x509 -in ca.der -out ca.pem")',
    };
  }
  return { wrong: 'its format is unknown' };
}
