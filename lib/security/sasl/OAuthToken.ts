/**
 * An OAuth token with its expiry time and SASL extensions. The function passed to `oauthBearer` may return this object
 * instead of a string.
 */
export interface OAuthToken {
  /** The access token, without the prefix `Bearer`. */
  readonly token: string;
  /** When the token expires, in milliseconds since 1970. Default: the token's `exp` claim if the token is a JWT. */
  readonly expiresAt?: number | undefined;
  /** The SASL extensions to send with the token (KIP-342), such as `logicalCluster` for Confluent Cloud. */
  readonly extensions?: Readonly<Record<string, string>>;
}

/**
 * Validates the result of the application's token function, and fills in `expiresAt` if the token is a JWT. The error
 * messages never quote the token.
 */
export function checkedToken(given: unknown): OAuthToken {
  const fields = (typeof given === 'string' ? { token: given } : (given ?? {})) as Partial<
    Record<keyof OAuthToken, unknown>
  >;
  if (typeof fields.token !== 'string')
    throw new TypeError('the token function must return a string or { token }');
  // Trim the token, because a token that was read from a file often ends with a line break.
  const token = fields.token.trim();
  if (!/^[!-~]+$/.test(token))
    throw new TypeError('the token must be printable ASCII without spaces, and without the word "Bearer"');
  const { expiresAt = expiryOfJwt(token), extensions = {} } = fields;
  if (expiresAt !== undefined && (typeof expiresAt !== 'number' || Number.isNaN(expiresAt)))
    throw new TypeError('expiresAt must be a number of milliseconds since 1970');
  if (!areExtensions(extensions))
    throw new TypeError(
      'extensions must have names of letters, other than "auth", and values of printable ASCII',
    );
  return { token, expiresAt, extensions };
}

export function areExtensions(given: unknown): given is Record<string, string> {
  if (typeof given !== 'object' || given === null) return false;
  return Object.entries(given).every(
    ([name, value]) =>
      /^[A-Za-z]+$/.test(name) && name !== 'auth' && typeof value === 'string' && /^[ -~]+$/.test(value),
  );
}

function expiryOfJwt(token: string): number | undefined {
  try {
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as {
      exp?: unknown;
    };
    return typeof exp === 'number' ? exp * 1000 : undefined;
  } catch {
    // The token is not a JWT, so its expiry is unknown.
    return undefined;
  }
}
