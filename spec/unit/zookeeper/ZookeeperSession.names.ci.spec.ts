import { silentLogger, type Logger } from '../../../lib/common/logger';
import { ServerFailures } from '../../../lib/zookeeper/ServerFailures';
import { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { ADDRESSES, AddressProxies } from '../../support/names/AddressProxies';
import { StandInResolver, type StandInName } from '../../support/names/StandInResolver';
import { waitFor } from '../../support/waitFor';
import { FakeZookeeper } from './support/FakeZookeeper';

const HOST = 'zookeeper.test';
/** Nothing in this spec may wait this long. */
const LONG_MS = 1_800_000;

let resolver: StandInResolver;
let name: StandInName;
let zookeeper: FakeZookeeper;
let proxies: AddressProxies;
let session: ZookeeperSession | undefined;

beforeEach(async () => {
  zookeeper = await FakeZookeeper.start();
  zookeeper.timeoutMs = LONG_MS;
  proxies = await AddressProxies.to({ host: '127.0.0.1', port: Number(zookeeper.address.split(':')[1]) });
  resolver = new StandInResolver();
  name = resolver.add(HOST, ADDRESSES);
});

afterEach(async () => {
  await session?.close();
  resolver[Symbol.dispose]();
  await proxies[Symbol.asyncDispose]();
  await zookeeper[Symbol.asyncDispose]();
});

async function open(connectionTimeoutMs = LONG_MS, logger: Logger = silentLogger): Promise<void> {
  session = await ZookeeperSession.open({
    servers: `${HOST}:${proxies.port}`,
    chroot: '',
    sessionTimeoutMs: LONG_MS,
    connectionTimeoutMs,
    logger,
    onWatch: () => undefined,
    onState: () => undefined,
  });
}

function untilConnection(count: number): Promise<unknown> {
  return waitFor(() => session?.connection === count, { description: `connection ${count}` });
}

describe('a ZooKeeper server whose name has several addresses', () => {
  it('is reached at the last one if the others hang up or are silent', async () => {
    proxies.become('hangs up', 'is silent');
    await open();
    expect(session?.state).toBe('connected');
  });

  it('is tried at another one after a lost connection', async () => {
    await open();
    proxies.become('is silent');
    await untilConnection(2);
    expect(proxies.accepted[1]).toBeGreaterThan(0);
  });

  it('is reported with the failure of each address', async () => {
    proxies.become('hangs up', 'hangs up', 'hangs up');
    const error = String(await open(1_500).catch((failure: unknown) => failure));
    for (const address of ADDRESSES) expect(error).toContain(`${HOST}:${proxies.port} at ${address}`);
    expect(error).toContain(': it closed the connection without a response');
  });

  it('is also reported with the address that was being tried when the time ran out', async () => {
    proxies.become('is silent', 'is silent', 'is silent');
    const error = String(await open(600).catch((failure: unknown) => failure));
    // On a busy machine, the time may be over before the second attempt.
    const tried = ADDRESSES.slice(0, proxies.accepted[1] === 0 ? 1 : 2);
    for (const address of tried) expect(error).toContain(` at ${address}`);
  });

  it('refuses the client only when all of its addresses have been tried', () => {
    const server = { host: HOST, port: 2181 };
    const [first, second] = [
      { ...server, address: '::1' },
      { ...server, address: '127.0.0.1' },
    ];
    const failures = new ServerFailures([server], silentLogger);
    failures.setAddresses(server, [first, second]);
    failures.add(first, { why: 'a wrong certificate', refusal: 'certain' });
    expect(failures.isRefusedByAll).toBe(false);
    failures.add(second, { why: 'ECONNREFUSED' });
    expect(failures.isRefusedByAll).toBe(true);
    failures.setAddresses(server, [second]);
    expect(failures.reasons).toBe(` (${HOST}:2181 at 127.0.0.1: ECONNREFUSED)`);
  });
});

describe('a look-up that does not end', () => {
  it('is the only one, and does not keep a session from its last known addresses', async () => {
    await open();
    Object.assign(name, { delayMs: Infinity, lookUps: 0 });
    proxies.become('hangs up', 'is silent');
    await untilConnection(2);
    expect(name.lookUps).toBe(1);
  });

  it('is named in the warning and the error if no address is known', async () => {
    name.delayMs = Infinity;
    const warnings = new Set<string>();
    const logger = { ...silentLogger, warn: (message: string) => void warnings.add(message) };
    await expect(open(200, logger)).rejects.toThrow('the look-up of its name has not finished');
    expect([...warnings]).toEqual(["the look-up of a ZooKeeper server's name has not finished"]);
    expect(name.lookUps).toBe(1);
  });
});
