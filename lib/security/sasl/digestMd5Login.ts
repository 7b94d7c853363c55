import { createHash, randomBytes } from 'node:crypto';

import { SaslError, type SaslExchange, type SaslLogin } from './SaslExchange';

/** All ZooKeeper servers use this name, whatever their host is. */
const DIGEST_URI = 'zookeeper/zk-sasl-md5';

/** Each nonce is used once. */
const NONCE_COUNT = '00000001';

/** The limit of RFC 2831. */
const MAX_CHALLENGE_BYTES = 2048;

/** SASL DIGEST-MD5 (RFC 2831), which ZooKeeper uses for logins with a password. */
export function digestMd5Login(username: string, password: string): SaslLogin {
  return { mechanism: 'DIGEST-MD5', exchange: () => new DigestMd5Exchange(username, password) };
}

class DigestMd5Exchange implements SaslExchange {
  readonly #username: string;
  readonly #password: string;
  /** The `rspauth` that shows that the server knows the password, too. Set once our response is sent. */
  #expectedRspauth: string | undefined;

  constructor(username: string, password: string) {
    this.#username = username;
    this.#password = password;
  }

  next(challenge: Buffer | null): Promise<Buffer | null> {
    return new Promise((resolve) => resolve(this.#step(challenge)));
  }

  #step(challenge: Buffer | null): Buffer | null {
    // An empty token asks the server for its challenge.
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

/** Reads `name=value,name="value"`. */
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

/** RFC 2831 hashes a text as Latin-1 if all its characters exist there, and as UTF-8 otherwise. */
function hashable(text: string): Buffer {
  return Buffer.from(text, /[\u0100-\uffff]/.test(text) ? 'utf8' : 'latin1');
}

function md5(...parts: readonly (Buffer | string)[]): Buffer {
  const hash = createHash('md5');
  for (const part of parts) hash.update(part);
  return hash.digest();
}
