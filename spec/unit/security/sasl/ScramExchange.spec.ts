import fc from 'fast-check';

import { SaslError } from '../../../../lib/security/sasl/SaslExchange';
import { ScramExchange, type ScramHash } from '../../../../lib/security/sasl/ScramExchange';
import { ScramServer } from '../../kafka/support/ScramServer';

interface Published {
  readonly clientNonce: string;
  readonly serverNonce: string;
  readonly salt: string;
  readonly proof: string;
  readonly signature: string;
}

/* The example uses the user "user", the password "pencil" and 4096 iterations. */
const RFC_7677: Published = {
  clientNonce: 'rOprNGfwEbeRWgbNEkqO',
  serverNonce: '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0',
  salt: 'W22ZaJ0SNY7soEsUEjb6gQ==',
  proof: 'dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=',
  signature: '6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=',
};

const serverFirst = ({ clientNonce, serverNonce, salt }: Published): string =>
  `r=${clientNonce}${serverNonce},s=${salt},i=4096`;
const clientFinal = ({ clientNonce, serverNonce, proof }: Published): string =>
  `c=biws,r=${clientNonce}${serverNonce},p=${proof}`;

const HASHES: readonly ScramHash[] = ['sha256', 'sha512'];

/** The exchange of RFC 7677 after its first message. */
async function begun(): Promise<ScramExchange> {
  const exchange = new ScramExchange('sha256', 'user', 'pencil', RFC_7677.clientNonce);
  await exchange.next(null);
  return exchange;
}

/** The exchange of RFC 7677 after the client's proof. */
async function afterClientFinal(): Promise<ScramExchange> {
  const exchange = await begun();
  await exchange.next(Buffer.from(serverFirst(RFC_7677)));
  return exchange;
}

/** Runs an exchange; true if client and server accept each other. */
async function agree(client: ScramExchange, server: ScramServer): Promise<boolean> {
  let token = await client.next(null);
  while (token !== null) {
    const response = server.next(token);
    if (response === null) return false;
    token = await client.next(Buffer.from(response));
  }
  return true;
}

/** Any non-empty user name, often with characters that must be escaped. */
const names = fc.oneof(
  fc.string({ unit: 'binary', minLength: 1 }),
  fc.string({ unit: fc.constantFrom('=', ',', '=2C', '=3D', 'n', 'ä', '語', '𝄞', ' '), minLength: 1 }),
);

describe('ScramExchange', () => {
  it('sends the messages of the example in RFC 7677, and accepts its signature', async () => {
    const exchange = new ScramExchange('sha256', 'user', 'pencil', RFC_7677.clientNonce);
    expect(String(await exchange.next(null))).toBe('n,,n=user,r=rOprNGfwEbeRWgbNEkqO');
    const final = await exchange.next(Buffer.from(serverFirst(RFC_7677)));
    expect(String(final)).toBe(clientFinal(RFC_7677));
    expect(await exchange.next(Buffer.from(`v=${RFC_7677.signature}`))).toBeNull();
  });

  it.each(HASHES)('logs in with the right password (%s)', async (hash) => {
    await fc.assert(
      fc.asyncProperty(names, names, fc.uint8Array({ minLength: 1 }), async (username, password, salt) => {
        const server = new ScramServer({ hash, username, password, salt: Buffer.from(salt) });
        expect(await agree(new ScramExchange(hash, username, password), server)).toBe(true);
        expect(server.name).toBe(username);
      }),
      { numRuns: 40 },
    );
  });

  it.each(HASHES)('fails to log in with a wrong password (%s)', async (hash) => {
    const server = new ScramServer({ hash, username: 'user', password: 'pencil' });
    expect(await agree(new ScramExchange(hash, 'user', 'pencil '), server)).toBe(false);
  });

  it('uses a new nonce without a comma each time', async () => {
    const first = async (): Promise<string> => String(await new ScramExchange('sha256', 'u', 'p').next(null));
    const texts = await Promise.all(Array.from({ length: 50 }, first));
    expect(new Set(texts).size).toBe(50);
    for (const text of texts) expect(text).toMatch(/^n,,n=u,r=[\x21-\x2b\x2d-\x7e]{24,}$/);
  });

  const own = RFC_7677.clientNonce;
  const salt = `s=${RFC_7677.salt}`;

  it.each([
    ['has another nonce', `r=another,${salt},i=4096`, /nonce/],
    ["adds nothing to the client's nonce", `r=${own},${salt},i=4096`, /nonce/],
    ["has the client's nonce at its end", `r=x${own},${salt},i=4096`, /nonce/],
    ['has no nonce', `${salt},i=4096`, /nonce/],
    ['has no salt', `r=${own}x,i=4096`, /salt/],
    ['has an empty salt', `r=${own}x,s=,i=4096`, /salt/],
    ['has no number of iterations', `r=${own}x,${salt}`, /"" iterations/],
    [
      'requests 4095 iterations',
      `r=${own}x,${salt},i=4095`,
      /"4095" iterations; 4096 to 1000000 are accepted/,
    ],
    ['requests 1000001 iterations', `r=${own}x,${salt},i=1000001`, /"1000001" iterations/],
    ['requests -4096 iterations', `r=${own}x,${salt},i=-4096`, /"-4096" iterations/],
    ['requests 1e4 iterations', `r=${own}x,${salt},i=1e4`, /"1e4" iterations/],
    [
      'requests more iterations than a number can hold',
      `r=${own}x,${salt},i=${'9'.repeat(400)}`,
      /iterations/,
    ],
    ['requires an extension', `m=new,r=${own}x,${salt},i=4096`, /extension/],
    ['is an error', 'e=unknown-user', /it responded with "unknown-user"/],
    ['is empty', '', /nonce/],
    ['is garbage', 'error: what?', /nonce/],
    ['is binary garbage', '\0\u0001\ufffd\uffff', /nonce/],
  ])('sends no proof to a broker whose response %s', async (_name, response, message) => {
    const exchange = await begun();
    const reply = exchange.next(Buffer.from(response));
    await expect(reply).rejects.toThrow(SaslError);
    await expect(reply).rejects.toThrow(message);
    await expect(reply).rejects.not.toThrow('pencil');
  });

  const signature = Buffer.from(RFC_7677.signature, 'base64');
  const changed = Buffer.from(signature.map((byte, at) => (at === 31 ? byte ^ 1 : byte)));

  it.each([
    ['belongs to another password', `v=${changed.toString('base64')}`, /could not prove/],
    ['is only the first half', `v=${signature.subarray(0, 16).toString('base64')}`, /could not prove/],
    ['is too long', `v=${Buffer.concat([signature, signature]).toString('base64')}`, /could not prove/],
    ['is empty', 'v=', /could not prove/],
    ['is missing', '', /could not prove/],
    ['has another attribute name', `w=${RFC_7677.signature}`, /could not prove/],
    ['repeats the first response', serverFirst(RFC_7677), /could not prove/],
    ['is an error', 'e=invalid-proof', /it responded with "invalid-proof"/],
    ['is garbage', 'vv\0\ufffd', /could not prove/],
  ])('does not trust a broker whose signature %s', async (_name, response, message) => {
    const exchange = await afterClientFinal();
    const reply = exchange.next(Buffer.from(response));
    await expect(reply).rejects.toThrow(SaslError);
    await expect(reply).rejects.toThrow(message);
  });

  it('shows only the start of an error, on one line', async () => {
    const exchange = await begun();
    const failure: unknown = await exchange
      .next(Buffer.from(`e=one\ntwo${'x'.repeat(10_000)}`))
      .catch((error: unknown) => error);
    expect((failure as Error).message).toMatch(/^it responded with "one\\ntwox{50,100}"$/);
  });
});
