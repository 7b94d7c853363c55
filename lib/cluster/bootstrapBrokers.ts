import { parseBootstrapServers } from '../config/bootstrapServers';
import { usesZookeeper, type ResolvedConfig } from '../config/configTable';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';

/**
 * The `registrationVersion` to assume for a bootstrap server, by kind of group. The client normally estimates a
 * broker's Kafka release from the format version of its registration in ZooKeeper. No registration is read for a
 * bootstrap server, so each value stands for the oldest Kafka release that such a server could be running.
 */
const REGISTRATION_VERSIONS = {
  // A ZooKeeper group needs bootstrap servers only after the cluster has moved to KRaft. Such brokers are recent, so
  // assume the newest format version of a broker registration.
  zookeeper: 5,
  // A coordinator group needs at least Kafka 0.9, which registers in ZooKeeper with format version 2. The client must
  // be prepared for such an old broker, because 0.9 does not respond to ApiVersions.
  coordinator: 2,
};

/** Returns the brokers listed in `bootstrap.servers`. */
export function bootstrapBrokers(config: ResolvedConfig): BrokerEndpoint[] {
  const servers = config['bootstrap.servers'];
  if (servers === undefined) return [];
  const registrationVersion = REGISTRATION_VERSIONS[usesZookeeper(config) ? 'zookeeper' : 'coordinator'];
  return parseBootstrapServers(servers).map(({ host, port }) => ({ host, port, registrationVersion }));
}
