import type { ServerAddress } from './cluster/clusterFiles';
import type { TestCluster } from './cluster/TestCluster';
import { connectionsOf, fourLetterWord } from './fourLetterWord';
import { waitFor } from './waitFor';

const LIMIT_MS = 90_000;

/** The leader and the followers of a ZooKeeper ensemble. Servers are numbered from 1. */
export interface Roles {
  readonly leader: number;
  readonly followers: readonly number[];
}

/** Returns the mode of a ZooKeeper server, such as "leader", or undefined while the server is not serving. */
export async function modeOf(server: ServerAddress): Promise<string | undefined> {
  return /^Mode: (\w+)$/m.exec(await fourLetterWord(server, 'srvr'))?.[1];
}

/** Waits until one ZooKeeper server is the leader and all others are followers, and returns which is which. */
export function rolesOf({ zookeeperServers }: Pick<TestCluster, 'zookeeperServers'>): Promise<Roles> {
  return waitFor(
    async () => {
      const modes = await Promise.all(zookeeperServers.map(modeOf));
      const followers = modes.flatMap((mode, index) => (mode === 'follower' ? [index + 1] : []));
      const leader = modes.indexOf('leader') + 1;
      return leader > 0 && followers.length === modes.length - 1 && { leader, followers };
    },
    { timeoutMs: LIMIT_MS, description: 'a leader and its followers' },
  );
}

/**
 * Returns the ZooKeeper servers to which the session `sessionId` is connected, as their 1-based positions in
 * `zookeeperServers`. A server is listed once for each connection.
 */
export async function serversWith({ zookeeperServers }: TestCluster, sessionId: string): Promise<number[]> {
  const counts = await Promise.all(
    zookeeperServers.map(async (server) => (await connectionsOf(server, sessionId)).length),
  );
  return counts.flatMap((count, index) => new Array<number>(count).fill(index + 1));
}

/** Returns the timeout that ZooKeeper granted to `sessionId`. By default, real servers grant at least 6 s. */
export async function timeoutOf(cluster: TestCluster, sessionId: string): Promise<number> {
  const session = (await cluster.sessions()).find(({ id }) => id === sessionId);
  if (session === undefined) throw new Error(`session ${sessionId} has no connection`);
  return session.timeoutMs;
}

/** Returns the `host:port` of a ZooKeeper server, given its 1-based position in `zookeeperServers`. */
export function addressOf({ zookeeperServers }: TestCluster, number: number): string {
  const server = zookeeperServers[number - 1];
  if (server === undefined) throw new Error(`unknown ZooKeeper server ${number}`);
  return `${server.host}:${server.port}`;
}
