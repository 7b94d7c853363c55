import { HostAddresses } from '../../../lib/common/HostAddresses';
import { silentLogger } from '../../../lib/common/logger';
import { StandInResolver, type StandInName } from '../../support/names/StandInResolver';

const [A, B, C] = ['127.0.0.2', '127.0.0.3', '127.0.0.4'];
const SERVER = { host: 'server.test', port: 9092 };
const MINUTE_MS = 60_000;

let resolver: StandInResolver;
let name: StandInName;
let addresses: HostAddresses;
let warnings: string[];

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] });
  resolver = new StandInResolver();
  name = resolver.add(SERVER.host, [A, B, C]);
  warnings = [];
  addresses = new HostAddresses({ ...silentLogger, warn: (message) => void warnings.push(message) });
});

afterEach(() => {
  resolver[Symbol.dispose]();
  jest.useRealTimers();
});

async function lookUp(server = SERVER, signal = new AbortController().signal): Promise<unknown[]> {
  return (await addresses.of(server, signal)).map(({ address }) => address);
}

/** The result of a call during which this much time passes. */
async function after(ms: number): Promise<unknown[]> {
  const [found] = await Promise.all([lookUp(), jest.advanceTimersByTimeAsync(ms)]);
  return found;
}

describe('the order of the addresses', () => {
  it('puts failed addresses last, in the order of their failures, until they respond again', async () => {
    expect(await lookUp()).toEqual([A, B, C]);
    addresses.failed({ ...SERVER, address: B });
    addresses.failed({ ...SERVER, address: A });
    expect(await lookUp()).toEqual([C, B, A]);
    addresses.failed({ ...SERVER, address: C });
    expect(await lookUp()).toEqual([B, A, C]);
    addresses.responded({ ...SERVER, address: C });
    expect(await lookUp()).toEqual([C, B, A]);
  });

  it('is separate for each port', async () => {
    await lookUp();
    addresses.failed({ ...SERVER, address: A });
    expect(await lookUp({ ...SERVER, port: 2181 })).toEqual([A, B, C]);
  });
});

describe('a DNS look-up', () => {
  it('is not needed for an IP address', async () => {
    expect(await lookUp({ host: '::1', port: 1 })).toEqual([undefined]);
  });

  it('is repeated for each connection', async () => {
    await lookUp();
    name.answer = [C];
    expect(await lookUp()).toEqual([C]);
  });

  it('is shared by all waiting callers, even if the first one has given up', async () => {
    name.delayMs = 5_000;
    const first = new AbortController();
    const abandoned = lookUp(SERVER, first.signal);
    first.abort(new Error('given up'));
    await expect(abandoned).rejects.toThrow('given up');
    const [one, other] = await Promise.all([lookUp({ ...SERVER, port: 1 }), after(5_000)]);
    expect([one, other, name.lookUps]).toEqual([[A, B, C], [A, B, C], 1]);
  });

  it('is shared by all clients of the process, each of which caches the answer', async () => {
    name.delayMs = 5_000;
    const other = new HostAddresses();
    const { signal } = new AbortController();
    const [ofOther, found] = await Promise.all([other.of(SERVER, signal), after(5_000)]);
    expect([ofOther.map(({ address }) => address), found, name.lookUps]).toEqual([[A, B, C], [A, B, C], 1]);
    Object.assign(name, { answer: 'EAI_AGAIN', delayMs: 0 });
    expect(await Promise.all([other.of(SERVER, signal), lookUp()])).toEqual([ofOther, found]);
    expect([name.lookUps, warnings.length]).toEqual([2, 1]);
  });

  it('that is slow falls back to the known addresses after 200 ms, and its answer is used next time', async () => {
    await lookUp();
    Object.assign(name, { answer: [C], delayMs: 5_000 });
    expect(await after(200)).toEqual([A, B, C]);
    expect(await after(1)).toEqual([A, B, C]);
    expect(name.lookUps).toBe(2);
    await jest.advanceTimersByTimeAsync(5_000);
    expect(await after(200)).toEqual([C]);
  });

  it('rejects if its answer is empty', async () => {
    name.answer = [];
    await expect(lookUp()).rejects.toThrow('the name "server.test" has no address');
  });
});

describe('the last known addresses', () => {
  it('are used for ten minutes after the first failed look-up, with one warning', async () => {
    await lookUp();
    jest.advanceTimersByTime(600 * MINUTE_MS);
    name.answer = 'EAI_AGAIN';
    expect(await lookUp()).toEqual([A, B, C]);
    jest.advanceTimersByTime(10 * MINUTE_MS - 1);
    expect(await lookUp()).toEqual([A, B, C]);
    expect(warnings).toEqual(['cannot look up a host name: using its last known addresses']);
    jest.advanceTimersByTime(1);
    await expect(lookUp()).rejects.toMatchObject({ code: 'EAI_AGAIN' });
  });

  it('are forgotten when the name no longer exists', async () => {
    await lookUp();
    name.answer = 'ENOTFOUND';
    await expect(lookUp()).rejects.toMatchObject({ code: 'ENOTFOUND' });
    name.answer = 'EAI_AGAIN';
    await expect(lookUp()).rejects.toMatchObject({ code: 'EAI_AGAIN' });
  });
});
