import { parseBootstrapServers } from '../config/bootstrapServers';
import { usesZookeeper, type ResolvedConfig } from '../config/configTable';
import type { BrokerEndpoint } from '../kafka/connection/brokerVersions';

/**
 * The Kafka version to assume for bootstrap servers, by kind of group. Each value stands for the oldest broker that
 * such a group could find at a bootstrap address. The values are not release numbers. They are format versions of the
 * broker registration in ZooKeeper.
 */
const REGISTRATION_VERSIONS = {
  // A ZooKeeper group needs bootstrap servers only to find KRaft brokers, so assume the newest registration version.
  zookeeper: 5,
  // Coordinator groups work from Kafka 0.9 on, and 0.9 brokers do not respond to ApiVersions.
  coordinator: 2,
};

/** Returns the brokers listed in `bootstrap.servers`. */
export function bootstrapBrokers(config: ResolvedConfig): BrokerEndpoint[] {
  const servers = config['bootstrap.servers'];
  if (servers === undefined) return [];
  const registrationVersion = REGISTRATION_VERSIONS[usesZookeeper(config) ? 'zookeeper' : 'coordinator'];
  return parseBootstrapServers(servers).map(({ host, port }) => ({ host, port, registrationVersion }));
}
