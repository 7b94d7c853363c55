import { createHash, randomBytes } from 'node:crypto';

import { SaslError, type SaslExchange, type SaslLogin } from './SaslExchange';

/** The `digest-uri` for DIGEST-MD5. All ZooKeeper servers expect this fixed value, regardless of their host name. */
const DIGEST_URI = 'zookeeper/zk-sasl-md5';

/** The nonce count is always 1, because the client uses each nonce only once. */
const NONCE_COUNT = '00000001';

/** The maximum size of a server's challenge, as specified by RFC 2831. */
const MAX_CHALLENGE_BYTES = 2048;

/** SASL DIGEST-MD5 (RFC 2831), which ZooKeeper uses for logins with a password. */
export function digestMd5Login(username: string, password: string): SaslLogin {
  return { mechanism: 'DIGEST-MD5', exchange: () => new DigestMd5Exchange(username, password) };
}

class DigestMd5Exchange implements SaslExchange {
  readonly #username: string;
  readonly #password: string;
  /**
   * The `rspauth` value that the server must send to prove that it knows the password. Undefined until the client has
   * responded to the challenge.
   */
  #expectedRspauth: string | undefined;

  constructor(username: string, password: string) {
    this.#username = username;
    this.#password = password;
  }

  next(challenge: Buffer | null): Promise<Buffer | null> {
    return new Promise((resolve) => resolve(this.#step(challenge)));
  }

  #step(challenge: Buffer | null): Buffer | null {
    // The client starts with an empty token, which asks the server to send its challenge.
    if (challenge === null) return Buffer.alloc(0);
    const directives = parseDirectives(challenge);
    if (this.#expectedRspauth === undefined) return this.#respond(directives);
    if (directives.get('rspauth') === this.#expectedRspauth) return null;
    throw new SaslError('the server could not prove that it knows the password');
  }

  #respond(directives: ReadonlyMap<string, string>): Buffer {
    const nonce = directives.get('nonce');
    if (!nonce) throw new SaslError("the server's challenge has no nonce");
    const protections = (directives.get('qop') ?? 'auth').split(',').map((name) => name.trim());
    if (!protections.includes('auth'))
      throw new SaslError(
        'the server requires SASL to sign or encrypt requests, which is not supported; use TLS',
      );
    const realm = directives.get('realm') ?? '';
    const clientNonce = randomBytes(24).toString('base64');
    const secret = md5(hashable(this.#username), ':', hashable(realm), ':', hashable(this.#password));
    const key = md5(secret, `:${nonce}:${clientNonce}`).toString('hex');
    const digest = (method: string): string => {
      const request = md5(`${method}:${DIGEST_URI}`).toString('hex');
      return md5([key, nonce, NONCE_COUNT, clientNonce, 'auth', request].join(':')).toString('hex');
    };
    this.#expectedRspauth = digest('');
    const texts = { username: this.#username, realm, nonce, cnonce: clientNonce, 'digest-uri': DIGEST_URI };
    const quoted = Object.entries(texts).map(([name, text]) => `${name}="${text.replace(/["\\]/g, '\\$&')}"`);
    return Buffer.from(
      `charset=utf-8,${quoted.join(',')},nc=${NONCE_COUNT},qop=auth,response=${digest('AUTHENTICATE')}`,
    );
  }
}

/** Parses a challenge of the form `name=value,name="value"` into a map with lowercase names. */
function parseDirectives(challenge: Buffer): Map<string, string> {
  if (challenge.length > MAX_CHALLENGE_BYTES)
    throw new SaslError(`the server's challenge has more than ${MAX_CHALLENGE_BYTES} bytes`);
  const text = challenge.toString().trim();
  const directive = /([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s",]+))\s*(?:,[\s,]*|$)/y;
  const directives = new Map<string, string>();
  while (directive.lastIndex < text.length) {
    const match = directive.exec(text);
    if (match === null) throw new SaslError("the server's challenge is malformed");
    const [, name = '', quoted = '', bare] = match;
    directives.set(name.toLowerCase(), bare ?? quoted.replace(/\\(.)/g, '$1'));
  }
  return directives;
}

/**
 * Encodes a text for hashing as RFC 2831 requires: in Latin-1 if that can represent every character, otherwise in
 * UTF-8.
 */
function hashable(text: string): Buffer {
  return Buffer.from(text, /[\u0100-\uffff]/.test(text) ? 'utf8' : 'latin1');
}

function md5(...parts: readonly (Buffer | string)[]): Buffer {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash.digest();
}
