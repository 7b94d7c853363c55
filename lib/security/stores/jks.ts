import { createHash, type KeyObject, type X509Certificate } from 'node:crypto';

import { Asn1 } from './Asn1';
import {
  certificateOf,
  checkEntryCount,
  damaged,
  readCertificate,
  readPrivateKey,
  unsupported,
  utf16be,
  WrongPassword,
  type JavaStore,
  type StoredKey,
} from './javaStore';

const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
const DATE_BYTES = 8;
const SHA1_BYTES = 20;
/** A fixed text that the JKS checksum includes between the password and the file's content. */
const CHECKSUM_WORDS = Buffer.from('Mighty Aphrodite');
const KEY_CIPHER = '1.3.6.1.4.1.42.2.17.1.1';
/**
 * The maximum size of an encrypted key. The limit bounds the decryption time, since decryption computes one hash for
 * every 20 bytes. Even the largest RSA keys are several times smaller.
 */
const MAX_KEY_BYTES = 1 << 16;

/** Reads a JKS file. As in Java, its checksum is verified only if there is a password. */
export function readJks(content: Buffer, password: string | undefined): JavaStore {
  const reader = new JksReader(content);
  const trusted: X509Certificate[] = [];
  const keys: StoredKey[] = [];
  for (let left = reader.count(); left > 0; left--) {
    const kind = reader.entryKind();
    if (kind === CERTIFICATE_ENTRY) trusted.push(reader.certificate());
    else if (kind === KEY_ENTRY) keys.push(keyEntry(reader));
    else damaged('an entry is neither a key nor a certificate');
  }
  reader.checksum(password);
  trusted.push(...keys.flatMap(({ certificate }) => certificate ?? []));
  return { certificates: reader.certificates, trusted, keys };
}

function keyEntry(reader: JksReader): StoredKey {
  const encrypted = reader.block();
  const chain = Array.from({ length: reader.count() }, () => reader.certificate());
  return {
    certificate: chain[0],
    open(password) {
      const key = decryptKey(Asn1.read(encrypted), utf16be(password));
      return { key, chain: [certificateOf(key, chain.slice(0, 1)), ...chain.slice(1)] };
    },
  };
}

/**
 * Decrypts a private key from a JKS file. The encrypted data has three parts: a salt, the key XORed with a stream of
 * SHA-1 hashes derived from the password and salt, and a hash for verifying the result.
 */
function decryptKey(info: Asn1, password: Buffer): KeyObject {
  const cipher = info.item(0).item(0).oid();
  if (cipher !== KEY_CIPHER) unsupported(`the cipher ${cipher}`);
  const bytes = info.item(1).octets();
  if (bytes.length > MAX_KEY_BYTES) damaged('a private key is too long');
  let mask = bytes.subarray(0, SHA1_BYTES);
  const key = Buffer.from(bytes.subarray(SHA1_BYTES, -SHA1_BYTES));
  for (const [at, byte] of key.entries()) {
    if (at % SHA1_BYTES === 0) mask = sha1(password, mask);
    key[at] = byte ^ mask.readUInt8(at % SHA1_BYTES);
  }
  if (!sha1(password, key).equals(bytes.subarray(-SHA1_BYTES))) throw new WrongPassword();
  return readPrivateKey(key);
}

function sha1(...parts: readonly Buffer[]): Buffer {
  return createHash('sha1').update(Buffer.concat(parts)).digest();
}

class JksReader {
  /** All certificates that have been read so far. */
  readonly certificates: X509Certificate[] = [];
  readonly #content: Buffer;
  readonly #version: number;
  /** The position of the next byte to read. Reading starts after the 4-byte magic number. */
  #at = 4;

  constructor(content: Buffer) {
    this.#content = content;
    this.#version = this.#int();
    if (this.#version !== 1 && this.#version !== 2) damaged(`JKS has no version ${this.#version}`);
  }

  count(): number {
    const count = this.#int();
    checkEntryCount(count);
    return count;
  }

  /** Reads the type of the next entry, and skips the entry's alias and date. */
  entryKind(): number {
    const kind = this.#int();
    this.#skipText();
    this.#take(DATE_BYTES);
    return kind;
  }

  block(): Buffer {
    return this.#take(this.#int());
  }

  certificate(): X509Certificate {
    // Skip the name of the certificate type ("X.509"), which only version 2 has.
    if (this.#version === 2) this.#skipText();
    const certificate = readCertificate(this.block());
    this.certificates.push(certificate);
    checkEntryCount(this.certificates.length);
    return certificate;
  }

  checksum(password: string | undefined): void {
    const covered = this.#content.subarray(0, this.#at);
    const stored = this.#take(SHA1_BYTES);
    if (password === undefined) return;
    if (!sha1(utf16be(password), CHECKSUM_WORDS, covered).equals(stored)) throw new WrongPassword();
  }

  #int(): number {
    return this.#take(4).readUInt32BE();
  }

  #skipText(): void {
    this.#take(this.#take(2).readUInt16BE());
  }

  #take(length: number): Buffer {
    const start = this.#at;
    this.#at += length;
    if (this.#at > this.#content.length) damaged('it ends too early');
    return this.#content.subarray(start, this.#at);
  }
}
