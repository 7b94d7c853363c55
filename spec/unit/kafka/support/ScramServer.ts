import { createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto';

export interface ScramServerOptions {
  readonly hash: 'sha256' | 'sha512';
  readonly username: string;
  readonly password: string;
  readonly salt?: Buffer;
  readonly iterations?: number;
}

/** Key lengths of the digests in bytes. */
const KEY_BYTES = { sha256: 32, sha512: 64 } as const;

/**
 * The broker's side of SCRAM, written from RFC 5802 without any code of lib. Returns null if it rejects the
 * client.
 */
export class ScramServer {
  /** The user name that the client sent, unescaped. */
  name = '';
  readonly #options: Required<ScramServerOptions>;
  /** The client's first message, and the response to it. */
  #first: { readonly bare: string; readonly response: string } | null = null;

  constructor(options: ScramServerOptions) {
    this.#options = { salt: Buffer.from('salt of the spec'), iterations: 4096, ...options };
  }

  /** The response to the client's next token. */
  next(token: Buffer): string | null {
    const text = token.toString('utf8');
    return this.#first === null ? this.#respondToFirst(text) : this.#respondToFinal(text, this.#first);
  }

  #respondToFirst(text: string): string | null {
    const { username, salt, iterations } = this.#options;
    const [, bare = '', name = '', theirs = ''] =
      /^n,,(n=([^,]+),r=([\x21-\x2b\x2d-\x7e]+))$/s.exec(text) ?? [];
    // An equals sign must always be escaped.
    if (!/^([^=]|=2C|=3D)+$/s.test(name)) return null;
    this.name = name.replace(/=2C|=3D/g, (escaped) => (escaped === '=2C' ? ',' : '='));
    if (this.name !== username) return null;
    const response = `r=${theirs}server,s=${salt.toString('base64')},i=${iterations}`;
    this.#first = { bare, response };
    return response;
  }

  #respondToFinal(text: string, first: { readonly bare: string; readonly response: string }): string | null {
    const { hash, password, salt, iterations } = this.#options;
    const [, withoutProof = '', nonce = '', proof = ''] = /^(c=biws,r=([^,]+)),p=([^,]+)$/.exec(text) ?? [];
    if (!first.response.startsWith(`r=${nonce},`)) return null;
    const hmac = (key: Buffer, what: string): Buffer => createHmac(hash, key).update(what).digest();
    const salted = pbkdf2Sync(password, salt, iterations, KEY_BYTES[hash], hash);
    const signed = [first.bare, first.response, withoutProof].join(',');
    const storedKey = createHash(hash).update(hmac(salted, 'Client Key')).digest();
    const clientKey = xor(Buffer.from(proof, 'base64'), hmac(storedKey, signed));
    const hashed = createHash(hash).update(clientKey).digest();
    if (!timingSafeEqual(hashed, storedKey)) return null;
    return `v=${hmac(hmac(salted, 'Server Key'), signed).toString('base64')}`;
  }
}

function xor(one: Buffer, other: Buffer): Buffer {
  return Buffer.from(one.map((byte, at) => byte ^ (other[at] ?? 0)));
}
