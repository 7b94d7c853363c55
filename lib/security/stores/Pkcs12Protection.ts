import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';

import { cipherWith, decipher, hashWith, SHA1, type Hash } from './algorithms';
import { Asn1 } from './Asn1';
import { damaged, StoreError, unsupported, utf16be, WrongPassword } from './javaStore';

const PBKDF2 = '1.2.840.113549.1.5.12';
const PBES2 = '1.2.840.113549.1.5.13';
const PBMAC1 = '1.2.840.113549.1.5.14';
/**
 * The maximum total number of password hashing iterations for one file. It is limited because hashing blocks the event
 * loop. A key store from Java 17 needs 30,000 iterations.
 */
const MAX_ITERATIONS = 3_000_000;
const MAC_KEY_BYTES = { min: 20, max: 256 };

/**
 * Verifies and decrypts the parts of one PKCS12 file, and limits the total password hashing that the file can require.
 */
export class Pkcs12Protection {
  #iterations = 0;

  verify(mac: Asn1, content: Buffer, password: string): void {
    const stored = mac.item(0).item(1).octets();
    for (const { hash, key } of this.#macKeys(mac, password)) {
      if (createHmac(hash.name, key).update(content).digest().equals(stored)) return;
    }
    throw new WrongPassword();
  }

  decrypt(algorithm: Asn1, bytes: Buffer, password: string): Asn1 {
    for (const plain of this.#decryptions(algorithm, bytes, password)) {
      const element = plain && wholeElement(plain);
      if (element) return element;
    }
    throw new WrongPassword();
  }

  *#macKeys(mac: Asn1, password: string): Generator<{ hash: Hash; key: Buffer }> {
    const algorithm = mac.item(0).item(0);
    if (algorithm.item(0).oid() === PBMAC1) {
      const derivation = algorithm.item(1).item(0);
      const hash = hashWith(algorithm.item(1).item(1).item(0).oid());
      const length = derivation.item(1).item(2).integer();
      if (length < MAC_KEY_BYTES.min || length > MAC_KEY_BYTES.max)
        damaged('the key of its checksum has a wrong length');
      yield { hash, key: this.#pbkdf2(derivation, password, length) };
      return;
    }
    const hash = hashWith(algorithm.item(0).oid());
    const { length } = createHash(hash.name).digest();
    for (const derivation of this.#derivations(hash, password, mac.item(1), mac.items[2])) {
      yield { hash, key: derive(derivation, 'mac', length) };
    }
  }

  *#decryptions(algorithm: Asn1, bytes: Buffer, password: string): Generator<Buffer | undefined> {
    const scheme = algorithm.item(0).oid();
    const parameters = algorithm.item(1);
    if (scheme === PBES2) {
      const encryption = parameters.item(1);
      const cipher = cipherWith(encryption.item(0).oid());
      const key = this.#pbkdf2(parameters.item(0), password, cipher.keyBytes);
      yield decipher(cipher, key, encryption.item(1).octets(), bytes);
      return;
    }
    const cipher = cipherWith(scheme);
    for (const derivation of this.#derivations(SHA1, password, parameters.item(0), parameters.item(1))) {
      const key = derive(derivation, 'key', cipher.keyBytes);
      yield decipher(cipher, key, derive(derivation, 'iv', cipher.blockBytes), bytes);
    }
  }

  /**
   * Yields the key derivation parameters to try. PKCS12 appends a zero character to the password, but programs disagree
   * on whether that applies to an empty password, so both forms are tried in that case.
   */
  *#derivations(
    hash: Hash,
    password: string,
    salt: Asn1,
    iterations: Asn1 | undefined,
  ): Generator<Derivation> {
    for (const text of password === '' ? ['\0', ''] : [`${password}\0`]) {
      yield {
        hash,
        password: utf16be(text),
        salt: salt.octets(),
        iterations: this.#spend(iterations?.integer() ?? 1),
      };
    }
  }

  #pbkdf2(derivation: Asn1, password: string, length: number): Buffer {
    const oid = derivation.item(0).oid();
    if (oid !== PBKDF2) unsupported(`the key derivation ${oid}`);
    const parameters = derivation.item(1);
    // Find the PBKDF2 parameter that names the HMAC algorithm. It has no fixed position, because an optional key length
    // may precede it, so it is recognized by its ASN.1 type. If it is absent, the default is SHA-1.
    const hmac = parameters.items.slice(2).find(({ isConstructed }) => isConstructed);
    const hash = hmac ? hashWith(hmac.item(0).oid()) : SHA1;
    const iterations = this.#spend(parameters.item(1).integer());
    return pbkdf2Sync(password, parameters.item(0).octets(), iterations, length, hash.name);
  }

  #spend(iterations: number): number {
    if (iterations === 0) damaged('a number of iterations is 0');
    this.#iterations += iterations;
    if (this.#iterations > MAX_ITERATIONS) {
      throw new StoreError(`it exceeds the limit of ${MAX_ITERATIONS} iterations of password hashing`);
    }
    return iterations;
  }
}

/**
 * Parses decrypted bytes, and returns undefined unless they are exactly one ASN.1 structure. This is a second check for
 * a wrong password. The padding check alone is not enough, because one in 256 wrong passwords passes it by chance.
 */
function wholeElement(bytes: Buffer): Asn1 | undefined {
  try {
    const element = Asn1.read(bytes);
    return element.isConstructed && element.encoded.length === bytes.length ? element : undefined;
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  }
}

const PURPOSES = { key: 1, iv: 2, mac: 3 } as const;

interface Derivation {
  readonly hash: Hash;
  readonly password: Buffer;
  readonly salt: Buffer;
  readonly iterations: number;
}

/** Derives bytes from a password as in appendix B of RFC 7292, for which Node has no function. */
function derive(
  { hash, password, salt, iterations }: Derivation,
  purpose: keyof typeof PURPOSES,
  length: number,
): Buffer {
  const { name, blockBytes } = hash;
  const inWholeBlocks = (bytes: Buffer): Buffer =>
    Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  const input = Buffer.concat([
    Buffer.alloc(blockBytes, PURPOSES[purpose]),
    inWholeBlocks(salt),
    inWholeBlocks(password),
  ]);
  let output = Buffer.alloc(0);
  while (output.length < length) {
    let digest: Buffer = input;
    for (let round = 0; round < iterations; round++) digest = createHash(name).update(digest).digest();
    output = Buffer.concat([output, digest]);
    for (let at = blockBytes; at < input.length; at += blockBytes)
      advance(input.subarray(at, at + blockBytes), digest);
  }
  return output.subarray(0, length);
}

/**
 * Sets `block` to `block + digest + 1`, treating both as big-endian numbers. The digest is repeated to fill the block.
 */
function advance(block: Buffer, digest: Buffer): void {
  let carry = 1;
  for (let at = block.length - 1; at >= 0; at--) {
    carry += block.readUInt8(at) + digest.readUInt8(at % digest.length);
    block[at] = carry & 0xff;
    carry >>= 8;
  }
}
