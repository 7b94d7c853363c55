import { EmbeddedNetwork } from '../../../lib/testing/network/EmbeddedNetwork';
import { ZookeeperEnsemble } from '../../../lib/testing/zookeeper/ZookeeperEnsemble';
import { startCluster } from '../../support/cluster/startCluster';
import { MAX_SESSION_MS } from './requestFrames';
import type { ScriptedServer } from './ScriptedServer';

/** Short, because scripts wait for sessions to expire. */
const TICK_MS = 500;

/** A ZooKeeper release, and the Kafka release that contains it. */
export interface ScriptedRelease {
  readonly zookeeper: string;
  readonly kafka: string;
  readonly embedded: '3.4' | '3.8';
}

export const releases: readonly ScriptedRelease[] = [
  { zookeeper: '3.4.6', kafka: '0.8.2.2', embedded: '3.4' },
  { zookeeper: '3.8.4', kafka: '3.9.1', embedded: '3.8' },
];

/** Starts the real server, passes it to `use`, and stops it. */
export async function withRealServer<T>(
  { kafka }: ScriptedRelease,
  use: (server: ScriptedServer) => Promise<T>,
): Promise<T> {
  await using cluster = await startCluster({
    on: 'real',
    kafka,
    brokers: 0,
    chroot: '',
    zookeeperProperties: {
      tickTime: String(TICK_MS),
      maxSessionTimeout: String(MAX_SESSION_MS),
      // Scripts use words that are disabled by default.
      '4lw.commands.whitelist': '*',
    },
    jvmFlags: [
      // Scripts make thousands of writes, one by one. Syncing each to the disk would take too long.
      '-Dzookeeper.forceSync=no',
      // By default the server removes empty containers once a minute, which would add transactions to a slow run.
      '-Dznode.container.checkIntervalMs=3600000',
    ],
  });
  const [address] = cluster.zookeeperServers;
  if (address === undefined) throw new Error('the cluster has no ZooKeeper server');
  return await use({ ...address, expireSession: (id) => cluster.expireSession(id) });
}

/** Does the same with the embedded server, which has the same limits. */
export async function withEmbeddedServer<T>(
  { embedded }: ScriptedRelease,
  use: (server: ScriptedServer) => Promise<T>,
): Promise<T> {
  const ensemble = new ZookeeperEnsemble({
    network: new EmbeddedNetwork(1),
    servers: 1,
    release: embedded,
    tickTimeMs: TICK_MS,
    maxSessionTimeoutMs: MAX_SESSION_MS,
  });
  await ensemble.start();
  try {
    const [address] = ensemble.servers;
    if (address === undefined) throw new Error('the ensemble has no server');
    const { host, port } = address;
    return await use({
      host,
      port,
      expireSession: (id) => {
        ensemble.expireSession(id);
        return Promise.resolve();
      },
    });
  } finally {
    await ensemble.stop();
  }
}
