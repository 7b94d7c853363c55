import type { Network } from '../common/socketFactory';
import type { ConfigResult } from '../config/resolveConfig';
import { parseZookeeperAuth } from '../config/zookeeperAuth';
import { parseConnectString } from '../zookeeper/connectString';
import { CONSUMERS_PATH } from '../zookeeper/paths';
import { ZookeeperSession, type SessionOptions } from '../zookeeper/ZookeeperSession';
import { explainKafkaPorts } from './explainKafkaPorts';

/** Opens a ZooKeeper session. `last` is the previous session of the same member, whose nodes may still exist. */
export type OpenSession = (
  options: Pick<SessionOptions, 'logger' | 'signal' | 'onWatch' | 'onState'>,
  last: ZookeeperSession | null,
) => Promise<ZookeeperSession>;

/** Returns a function that opens ZooKeeper sessions with these settings. */
export function openSessionWith(
  { config, zookeeper: security }: ConfigResult,
  network: Network,
): OpenSession {
  return (options, last) => {
    const { hosts: servers, chroot } = parseConnectString(config['zookeeper.connect']);
    const auth = config['zookeeper.auth'];
    const sessionOptions: SessionOptions & Network = {
      ...options,
      servers,
      chroot,
      sessionTimeoutMs: config['zookeeper.session.timeout.ms'],
      connectionTimeoutMs: config['zookeeper.connection.timeout.ms'],
      credentials: auth === undefined ? undefined : parseZookeeperAuth(auth),
      security,
      ...network,
      // Leave `/consumers` open, as Kafka does, so that other clients can create their groups below it.
      accessOf: (path) => (config['zookeeper.set.acl'] && path !== CONSUMERS_PATH ? 'creator' : 'open'),
    };
    const opening = ZookeeperSession.open(sessionOptions, last);
    // Probe whether `zookeeper.connect` points at Kafka brokers by mistake. Skip the probe if an earlier session has
    // proved the addresses right. Also skip it with TLS, because the probe is unencrypted.
    return last === null && !security.tls ? explainKafkaPorts(opening, sessionOptions) : opening;
  };
}
