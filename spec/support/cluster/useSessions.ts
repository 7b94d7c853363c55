import { ConnectorError } from '../../../lib';
import { setUpClient } from '../../../lib/setUpClient';
import type { ZookeeperSession } from '../../../lib/zookeeper/ZookeeperSession';
import { waitFor } from '../waitFor';
import type { TestCluster } from './TestCluster';
import { ZookeeperAcls, type AclText } from './ZookeeperAcls';

const DEFAULTS = { 'group.id': 'g', 'zookeeper.session.timeout.ms': 40_000 };

export interface Sessions {
  /** The znode paths whose watches have fired during the current test. */
  readonly fired: readonly string[];
  readonly open: (settings: object) => Promise<ZookeeperSession>;
  /**
   * Tries to open a session, and resolves with the error as "code: message", or with "no error" if the session opens.
   */
  readonly failureOf: (settings: object) => Promise<string>;
}

/**
 * Returns functions that open ZooKeeper sessions from connector settings, in the same way as a connector. The sessions
 * are closed after each test.
 */
export function useSessions(): Sessions {
  const sessions: ZookeeperSession[] = [];
  const fired: string[] = [];
  afterEach(async () => {
    await Promise.all(sessions.splice(0).map((session) => session.close()));
    fired.length = 0;
  });
  const open: Sessions['open'] = async (settings) => {
    const { openSession, logger } = setUpClient({ ...DEFAULTS, ...settings }, { logger: null });
    const session = await openSession(
      { logger, onWatch: (path) => fired.push(path), onState: () => undefined },
      null,
    );
    sessions.push(session);
    return session;
  };
  const failureOf: Sessions['failureOf'] = (settings) =>
    open(settings).then(
      () => 'no error',
      (error: unknown) => (ConnectorError.is(error) ? `${error.code}: ${error.message}` : String(error)),
    );
  return { fired, open, failureOf };
}

/**
 * Tests whether a session survives a reconnect: creates an ephemeral node, calls `disconnect`, and writes to the node
 * once the client has reconnected. If `zookeeper.set.acl` is on, the write also proves that the client has logged in
 * again as the same user.
 */
export async function writeAfterReconnect(
  session: ZookeeperSession,
  disconnect: () => unknown,
): Promise<'written' | 'absent'> {
  const { id, connection } = session;
  const path = `/${id}-${connection}`;
  await session.create(path, null, 'ephemeral');
  await disconnect();
  await waitFor(() => session.connection > connection, { description: 'a new connection' });
  expect(session.id).toBe(id);
  return session.write(path, Buffer.from('changed'));
}

export async function aclOf({ zookeeperConnect }: TestCluster, path: string): Promise<AclText[]> {
  await using acls = await ZookeeperAcls.connect(zookeeperConnect, 'any:one');
  return await acls.get(path);
}
