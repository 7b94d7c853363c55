import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from 'node:crypto';
import { promisify } from 'node:util';

import { SaslError, type SaslExchange } from './SaslExchange';

const deriveKey = promisify(pbkdf2);

/** The SCRAM message header for a client without channel binding. Kafka does not support channel binding either. */
const GS2_HEADER = 'n,,';

/**
 * The range of iteration counts accepted from a broker. The minimum, which is also Kafka's, makes the password harder
 * to guess from a recorded login. The maximum keeps a broker from causing excessive work in this client.
 */
const MIN_ITERATIONS = 4096;
const MAX_ITERATIONS = 1_000_000;

export type ScramHash = 'sha256' | 'sha512';

/**
 * SASL SCRAM (RFC 5802, RFC 7677): the password is never sent, and the broker must prove that it knows the password
 * too. User names and passwords are UTF-8 without SASLprep, as in Kafka's ScramFormatter. SCRAM is implemented here
 * because the well-maintained implementations that we found are not available as separate packages, only inside
 * database drivers.
 */
export class ScramExchange implements SaslExchange {
  readonly #hash: ScramHash;
  readonly #username: string;
  readonly #password: string;
  readonly #nonce: string;
  /**
   * The signature that the broker must send to prove that it knows the password. Null until the client has sent its
   * proof.
   */
  #serverSignature: Buffer | null = null;

  /** @param nonce - the client's nonce. It is random by default, and only specs pass a value. */
  constructor(
    hash: ScramHash,
    username: string,
    password: string,
    nonce = randomBytes(24).toString('base64'),
  ) {
    this.#hash = hash;
    this.#username = username;
    this.#password = password;
    this.#nonce = nonce;
  }

  async next(challenge: Buffer | null): Promise<Buffer | null> {
    if (challenge === null) return Buffer.from(GS2_HEADER + this.#firstBare, 'utf8');
    if (this.#serverSignature === null) return this.#clientFinal(challenge.toString('utf8'));
    this.#verify(challenge.toString('utf8'), this.#serverSignature);
    return null;
  }

  get #firstBare(): string {
    const name = this.#username.replaceAll('=', '=3D').replaceAll(',', '=2C');
    return `n=${name},r=${this.#nonce}`;
  }

  /** Computes the client's proof from the broker's nonce, salt and iteration count. */
  async #clientFinal(serverFirst: string): Promise<Buffer> {
    const { nonce, salt, iterations } = this.#readServerFirst(serverFirst);
    const hash = this.#hash;
    const length = hash === 'sha256' ? 32 : 64;
    const saltedPassword = await deriveKey(
      Buffer.from(this.#password, 'utf8'),
      salt,
      iterations,
      length,
      hash,
    );
    const clientKey = this.#hmac(saltedPassword, 'Client Key');
    const storedKey = createHash(hash).update(clientKey).digest();
    const finalWithoutProof = `c=${Buffer.from(GS2_HEADER).toString('base64')},r=${nonce}`;
    const signed = `${this.#firstBare},${serverFirst},${finalWithoutProof}`;
    const clientSignature = this.#hmac(storedKey, signed);
    const proof = clientKey.map((byte, at) => byte ^ (clientSignature[at] ?? 0));
    this.#serverSignature = this.#hmac(this.#hmac(saltedPassword, 'Server Key'), signed);
    return Buffer.from(`${finalWithoutProof},p=${Buffer.from(proof).toString('base64')}`, 'utf8');
  }

  #readServerFirst(text: string): { nonce: string; salt: Buffer; iterations: number } {
    const attributes = attributesOf(text);
    if (attributes.has('m')) throw new SaslError('its response requires a SCRAM extension (m=)');
    const nonce = attributes.get('r') ?? '';
    if (!nonce.startsWith(this.#nonce) || nonce.length === this.#nonce.length)
      throw new SaslError("the nonce in its response does not start with this client's nonce");
    const salt = Buffer.from(attributes.get('s') ?? '', 'base64');
    if (salt.length === 0) throw new SaslError('its response has no salt');
    const count = attributes.get('i') ?? '';
    const iterations = /^\d{1,9}$/.test(count) ? Number(count) : 0;
    if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
      const limits = `${MIN_ITERATIONS} to ${MAX_ITERATIONS}`;
      throw new SaslError(
        `its response requires ${JSON.stringify(count)} iterations; ${limits} are accepted`,
      );
    }
    return { nonce, salt, iterations };
  }

  #verify(serverFinal: string, expected: Buffer): void {
    const signature = Buffer.from(attributesOf(serverFinal).get('v') ?? '', 'base64');
    if (signature.length !== expected.length || !timingSafeEqual(signature, expected))
      throw new SaslError('it could not prove that it knows the password, so it may be an impostor');
  }

  #hmac(key: Buffer, text: string): Buffer {
    return createHmac(this.#hash, key).update(text, 'utf8').digest();
  }
}

/**
 * Parses the attributes of a SCRAM message, such as `r=...,s=...,i=...`, and ignores any other text. Throws if the
 * server has sent the error attribute `e`.
 */
function attributesOf(text: string): Map<string, string> {
  const parts = text.split(',').filter((part) => part[1] === '=');
  const attributes = new Map(parts.map((part) => [part.slice(0, 1), part.slice(2)] as const));
  const error = attributes.get('e');
  if (error !== undefined) throw new SaslError(`it responded with ${JSON.stringify(error.slice(0, 100))}`);
  return attributes;
}
