import { inspect } from 'node:util';

import { oauthBearer } from '../../../../lib/security/sasl/oauthBearer';
import type { SaslExchange, SaslLogin } from '../../../../lib/security/sasl/SaslExchange';
import { unsignedJwt } from '../../../support/unsignedJwt';

const start = (login: SaslLogin, signal = new AbortController().signal): SaslExchange =>
  login.exchange({ host: 'broker', port: 9092, signal });
const sentBy = async (login: SaslLogin): Promise<string> => String(await start(login).next(null));
const lasting = (token: string) => ({ token, expiresAt: Date.now() + 100_000 });

beforeEach(() => jest.useFakeTimers({ now: 1_000_000_000_000 }));
afterEach(() => jest.useRealTimers());

describe('oauthBearer', () => {
  it('sends the token with its extensions, and ends at an empty response', async () => {
    const exchange = start(oauthBearer(() => ({ token: 'abc\n', extensions: { pool: 'p 1' } })));
    expect(String(await exchange.next(null))).toBe('n,,\x01auth=Bearer abc\x01pool=p 1\x01\x01');
    expect(await exchange.next(Buffer.alloc(0))).toBeNull();
  });

  it.each([
    ['expiresAt', () => lasting('abc')],
    ['the claim exp', () => unsignedJwt('alice', 100)],
  ])('reuses a token for four fifths of the lifetime given by %s, without a timer', async (_name, make) => {
    const getToken = jest.fn(() => Promise.resolve(make()));
    const login = oauthBearer(getToken);
    await Promise.all([sentBy(login), sentBy(login)]);
    jest.advanceTimersByTime(79_999);
    await sentBy(login);
    expect(getToken).toHaveBeenCalledTimes(1);
    jest.advanceTimersByTime(1);
    await sentBy(login);
    expect(getToken).toHaveBeenCalledTimes(2);
    expect(jest.getTimerCount()).toBe(0);
  });

  it('does not keep a token without an expiry', async () => {
    const login = oauthBearer(jest.fn().mockReturnValueOnce('first').mockReturnValue('second'));
    await sentBy(login);
    expect(await sentBy(login)).toContain('second');
  });

  it('uses the last token until it expires, if there is no new one', async () => {
    const login = oauthBearer(
      jest.fn().mockReturnValueOnce(lasting('first')).mockRejectedValue(new Error('down')),
    );
    await sentBy(login);
    jest.advanceTimersByTime(99_999);
    expect(await sentBy(login)).toContain('first');
    jest.advanceTimersByTime(1);
    await expect(sentBy(login)).rejects.toThrow('down');
  });

  it('acknowledges a refusal, and does not use that token again', async () => {
    const login = oauthBearer(jest.fn().mockReturnValueOnce(lasting('first')).mockReturnValue('second'));
    const exchange = start(login);
    await exchange.next(null);
    expect(await exchange.next(Buffer.from('{"status":"invalid_token"}'))).toEqual(Buffer.from([1]));
    await expect(exchange.next(Buffer.alloc(0))).rejects.toThrow('did not accept the token');
    expect(await sentBy(login)).toContain('second');
  });

  it.each([
    [80_000, 1000],
    [99_800, 100],
  ])('uses a valid token of age %i ms if the call hangs for %i ms', async (age, wait) => {
    const login = oauthBearer(
      jest
        .fn()
        .mockReturnValueOnce(lasting('first'))
        .mockReturnValueOnce(new Promise(() => undefined))
        .mockReturnValue('second'),
    );
    await sentBy(login);
    jest.advanceTimersByTime(age);
    const sent = sentBy(login);
    jest.advanceTimersByTime(wait);
    expect(await sent).toContain('first');
    expect(await sentBy(login)).toContain('second');
  });

  it('asks again after a call that hangs', async () => {
    const login = oauthBearer(
      jest
        .fn()
        .mockReturnValueOnce(new Promise(() => undefined))
        .mockReturnValue('second'),
    );
    const closing = new AbortController();
    void start(login, closing.signal).next(null);
    closing.abort();
    expect(await sentBy(login)).toContain('second');
  });

  it.each([
    [undefined, 'must return a string or { token }'],
    [{ value: 'SECRET' }, 'must return a string or { token }'],
    ['', 'printable ASCII'],
    ['Bearer SECRET', 'without the word "Bearer"'],
    ['SECRET\x01a=b', 'printable ASCII'],
    [{ token: 'SECRET', expiresAt: 'soon' }, 'expiresAt must be a number'],
    [{ token: 'a', extensions: { auth: 'SECRET' } }, 'extensions must'],
    [{ token: 'a', extensions: { pool: 'SECRET\x01' } }, 'extensions must'],
  ])('rejects %j without showing it', async (given, why) => {
    const failure = await sentBy(oauthBearer(() => given as string)).catch(String);
    expect(failure).toContain(why);
    expect(failure).not.toContain('SECRET');
  });

  it('does not show its token when it is inspected', async () => {
    const login = oauthBearer(() => lasting('SECRET'));
    const exchange = start(login);
    await exchange.next(null);
    expect(inspect([login, exchange], { depth: null, showHidden: true })).not.toContain('SECRET');
  });

  it('requires a function', () => {
    expect(() => oauthBearer('token' as never)).toThrow('needs a function');
  });
});
