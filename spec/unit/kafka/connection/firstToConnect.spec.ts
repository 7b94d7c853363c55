import { ConnectorError } from '../../../../lib/common/errors';
import { firstToConnect } from '../../../../lib/kafka/connection/firstToConnect';

const away = new ConnectorError('BROKER_UNREACHABLE', 'away');
const refused = new ConnectorError('BROKER_ERROR', 'wrong password');

interface Played {
  readonly tried: string[];
  readonly aborted: string[];
  readonly discarded: string[];
  readonly connected: Promise<string>;
}

/** Plays attempts that end as the table says; attempts that are not in it stay silent. */
function play(
  ends: Readonly<Record<string, () => Promise<string>>>,
  { headStartMs = 5, signal }: { readonly headStartMs?: number; readonly signal?: AbortSignal } = {},
): Played {
  const played = { tried: [] as string[], aborted: [] as string[], discarded: [] as string[] };
  const connected = firstToConnect<string, string>({
    among: ['a', 'b', 'c'],
    headStartMs,
    signal,
    attempt: (one, ending) => {
      played.tried.push(one);
      const silence = (): Promise<string> =>
        new Promise((_, reject) => {
          ending.addEventListener('abort', () => {
            played.aborted.push(one);
            reject(away);
          });
          if (ending.aborted) reject(away);
        });
      return (ends[one] ?? silence)();
    },
    discard: (connection) => played.discarded.push(connection),
  });
  return { ...played, connected };
}

describe('firstToConnect', () => {
  it('tries only the first address if it connects within its head start', async () => {
    const { tried, connected } = play({ a: () => Promise.resolve('A') }, { headStartMs: 60_000 });
    await expect(connected).resolves.toBe('A');
    expect(tried).toEqual(['a']);
  });

  it('tries the next address immediately after a failure and after the head start otherwise, and aborts silent attempts', async () => {
    const { tried, aborted, connected } = play({
      a: () => Promise.reject(away),
      c: () => Promise.resolve('C'),
    });
    await expect(connected).resolves.toBe('C');
    expect([tried, aborted]).toEqual([['a', 'b', 'c'], ['b']]);
  });

  it('keeps a slow attempt at the first address while it tries others', async () => {
    let connect: (connection: string) => void = () => undefined;
    const slow = new Promise<string>((resolve) => (connect = resolve));
    const { connected } = play({
      a: () => slow,
      c: () => {
        connect('A');
        return Promise.reject(away);
      },
    });
    await expect(connected).resolves.toBe('A');
  });

  it('discards a connection that opens after another one has won', async () => {
    const late = (): Promise<string> => new Promise((resolve) => setTimeout(() => resolve('A'), 30));
    const { discarded, connected } = play({ a: late, b: () => Promise.resolve('B') });
    await expect(connected).resolves.toBe('B');
    await late();
    await late();
    expect(discarded).toEqual(['A']);
  });

  it('rejects with all errors if no address connects, and prefers BROKER_ERROR to BROKER_UNREACHABLE', async () => {
    const ends = {
      a: () => Promise.reject(away),
      b: () => Promise.reject(refused),
      c: () => Promise.reject(away),
    };
    await expect(play(ends).connected).rejects.toMatchObject({
      code: 'BROKER_ERROR',
      message: 'away; wrong password',
    });
  });

  it('includes advice only once in its error if several addresses fail with it', async () => {
    const failing = (text: string) => () => Promise.reject(new ConnectorError('BROKER_UNREACHABLE', text));
    const ends = {
      a: failing('a hangs up; check TLS'),
      b: failing('b hangs up; check TLS'),
      c: failing('c is away'),
    };
    await expect(play(ends).connected).rejects.toThrow('a hangs up; b hangs up; check TLS; c is away');
  });

  it('rejects when it is aborted', async () => {
    const ending = new AbortController();
    const { connected } = play({}, { signal: ending.signal, headStartMs: 60_000 });
    ending.abort();
    await expect(connected).rejects.toBeDefined();
  });
});
