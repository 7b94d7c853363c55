import { createDecipheriv, getCiphers, getHashes } from 'node:crypto';

import { damaged, unsupported } from './javaStore';
import { decryptRc2 } from './rc2';

export interface Hash {
  readonly name: string;
  readonly blockBytes: number;
}

/** A block cipher in CBC mode. */
export interface Cipher {
  readonly name: string;
  readonly keyBytes: number;
  readonly blockBytes: number;
}

const RSA = '1.2.840.113549';
const NIST = '2.16.840.1.101.3.4';

/** The supported hash algorithms. `oids` has the object identifier of the hash, and then that of its HMAC. */
const HASHES = [
  { name: 'md5', blockBytes: 64, oids: [`${RSA}.2.5`, `${RSA}.2.6`] },
  { name: 'sha1', blockBytes: 64, oids: ['1.3.14.3.2.26', `${RSA}.2.7`] },
  { name: 'sha224', blockBytes: 64, oids: [`${NIST}.2.4`, `${RSA}.2.8`] },
  { name: 'sha256', blockBytes: 64, oids: [`${NIST}.2.1`, `${RSA}.2.9`] },
  { name: 'sha384', blockBytes: 128, oids: [`${NIST}.2.2`, `${RSA}.2.10`] },
  { name: 'sha512', blockBytes: 128, oids: [`${NIST}.2.3`, `${RSA}.2.11`] },
  { name: 'sha512-224', blockBytes: 128, oids: [`${NIST}.2.5`, `${RSA}.2.12`] },
  { name: 'sha512-256', blockBytes: 128, oids: [`${NIST}.2.6`, `${RSA}.2.13`] },
  { name: 'sha3-224', blockBytes: 144, oids: [`${NIST}.2.7`, `${NIST}.2.13`] },
  { name: 'sha3-256', blockBytes: 136, oids: [`${NIST}.2.8`, `${NIST}.2.14`] },
  { name: 'sha3-384', blockBytes: 104, oids: [`${NIST}.2.9`, `${NIST}.2.15`] },
  { name: 'sha3-512', blockBytes: 72, oids: [`${NIST}.2.10`, `${NIST}.2.16`] },
] as const;

export const SHA1: Hash = HASHES[1];

const CIPHERS: ReadonlyMap<string, Cipher> = new Map([
  // These are the older encryption schemes that the PKCS12 standard itself defines.
  [`${RSA}.1.12.1.3`, { name: 'des-ede3-cbc', keyBytes: 24, blockBytes: 8 }],
  [`${RSA}.1.12.1.4`, { name: 'des-ede-cbc', keyBytes: 16, blockBytes: 8 }],
  [`${RSA}.1.12.1.5`, { name: 'rc2', keyBytes: 16, blockBytes: 8 }],
  [`${RSA}.1.12.1.6`, { name: 'rc2', keyBytes: 5, blockBytes: 8 }],
  // These are the ciphers for the newer PBES2 encryption scheme.
  [`${RSA}.3.7`, { name: 'des-ede3-cbc', keyBytes: 24, blockBytes: 8 }],
  ...inThreeSizes('aes', `${NIST}.1`, [2, 22, 42]),
  ...inThreeSizes('camellia', '1.2.392.200011.61.1.1.1', [2, 3, 4]),
  ...inThreeSizes('aria', '1.2.410.200046.1.1', [2, 7, 12]),
]);

/**
 * Returns the `CIPHERS` entries for a cipher family with keys of 128, 192 and 256 bits. `numbers` has the last
 * component of each object identifier.
 */
function inThreeSizes(family: string, parent: string, numbers: readonly number[]): [string, Cipher][] {
  return numbers.map((number, index) => {
    const keyBytes = 16 + 8 * index;
    return [`${parent}.${number}`, { name: `${family}-${keyBytes * 8}-cbc`, keyBytes, blockBytes: 16 }];
  });
}

export function hashWith(oid: string): Hash {
  const hash = HASHES.find(({ oids }) => oids.some((other) => other === oid));
  return hash && getHashes().includes(hash.name) ? hash : unsupported(`the hash ${hash?.name ?? oid}`);
}

export function cipherWith(oid: string): Cipher {
  const cipher = CIPHERS.get(oid);
  if (cipher && (cipher.name === 'rc2' || getCiphers().includes(cipher.name))) return cipher;
  return unsupported(`the cipher ${cipher?.name ?? oid}`);
}

/**
 * Decrypts the bytes and removes their padding. Returns undefined if the padding is invalid, which means that the key
 * is wrong.
 */
export function decipher(
  { name, blockBytes }: Cipher,
  key: Buffer,
  iv: Buffer,
  bytes: Buffer,
): Buffer | undefined {
  if (iv.length !== blockBytes || bytes.length % blockBytes !== 0) damaged('an encrypted part is incomplete');
  const padded =
    name === 'rc2'
      ? decryptRc2(key, iv, bytes)
      : createDecipheriv(name, key, iv).setAutoPadding(false).update(bytes);
  const count = padded.at(-1) ?? 0;
  const isPadded =
    count > 0 && count <= blockBytes && padded.subarray(-count).every((byte) => byte === count);
  return isPadded ? padded.subarray(0, -count) : undefined;
}
