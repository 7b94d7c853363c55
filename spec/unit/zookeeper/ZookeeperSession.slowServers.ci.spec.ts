import { silentLogger } from '../../../lib/common/logger';
import { ZookeeperSession, type SessionOptions } from '../../../lib/zookeeper/ZookeeperSession';
import { waitFor } from '../../support/waitFor';
import { useClocksWithoutStalls } from '../../support/withoutStalls';
import { FakeZookeeper } from './support/FakeZookeeper';

let zookeeper: FakeZookeeper;
/** The timeouts of the attempts that the server has not answered in time. */
let expiredMs: number[];

useClocksWithoutStalls();

beforeEach(async () => {
  zookeeper = await FakeZookeeper.start();
  zookeeper.timeoutMs = 60_000;
  expiredMs = [];
});

afterEach(() => zookeeper[Symbol.asyncDispose]());

/** The server is listed nine times, so that an attempt's share is only a tenth of the shorter timeout. */
function open(
  timeouts: Pick<SessionOptions, 'sessionTimeoutMs' | 'connectionTimeoutMs'>,
): Promise<ZookeeperSession> {
  return ZookeeperSession.open({
    servers: Array.from({ length: 9 }, () => zookeeper.address).join(),
    chroot: '',
    logger: {
      ...silentLogger,
      warn: (message, fields) => {
        if (message === 'ZooKeeper server does not respond')
          expiredMs.push((fields as { attemptTimeoutMs: number }).attemptTimeoutMs);
      },
    },
    onWatch: () => undefined,
    onState: () => undefined,
    ...timeouts,
  });
}

/** Makes the server ignore connect requests until this many attempts have timed out in total. */
function ignoreAttempts(count: number): void {
  zookeeper.onConnect = () => (expiredMs.length < count ? 'wait' : 'let in');
}

describe('the timeout of an attempt to connect to ZooKeeper', () => {
  it('doubles up to the session timeout while a session is opened', async () => {
    ignoreAttempts(5);
    const session = await open({ sessionTimeoutMs: 1_000, connectionTimeoutMs: 60_000 });
    await session.close();
    expect(expiredMs.slice(0, 5)).toEqual([100, 200, 400, 800, 1_000]);
  });

  it('is short again, and stays so, while the session reconnects', async () => {
    ignoreAttempts(2);
    const session = await open({ sessionTimeoutMs: 1_000, connectionTimeoutMs: 60_000 });
    const { connection } = session;
    expiredMs = [];
    ignoreAttempts(3);
    zookeeper.cut();
    await waitFor(() => session.connection > connection, { description: 'the next connection' });
    await session.close();
    expect(expiredMs.slice(0, 3)).toEqual([100, 100, 100]);
  });
});

describe('the error about a server that never responds', () => {
  beforeEach(() => ignoreAttempts(Infinity));

  it('names only the connection timeout if that has ended the longest attempt', async () => {
    await expect(open({ sessionTimeoutMs: 60_000, connectionTimeoutMs: 500 })).rejects.toThrow(
      /or raise zookeeper\.connection\.timeout\.ms\.$/,
    );
  });

  it('also names the session timeout if an attempt has lasted that long', async () => {
    await expect(open({ sessionTimeoutMs: 100, connectionTimeoutMs: 1_500 })).rejects.toThrow(
      /or raise zookeeper\.connection\.timeout\.ms and zookeeper\.session\.timeout\.ms\.$/,
    );
  });
});
