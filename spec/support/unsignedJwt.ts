/** Builds an unsigned JWT. Brokers accept such a token if their OAUTHBEARER listener has no validator configured. */
export function unsignedJwt(user: string, lifetimeSeconds = 3600): string {
  const claims = { sub: user, exp: Math.floor(Date.now() / 1000) + lifetimeSeconds };
  return [{ alg: 'none' }, claims]
    .map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`)
    .join('');
}
