import { parseBootstrapServers } from '../config/bootstrapServers';
import { usesZookeeper, type ResolvedConfig } from '../config/configTable';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';

/**
 * The `registrationVersion` to assume for a bootstrap server, by kind of group.
 *
 * A broker's registration in ZooKeeper has a format version, from which the client estimates the broker's Kafka
 * release. A bootstrap server is only an address, with no registration. So assume the format version of the oldest
 * release that the server could be running.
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
