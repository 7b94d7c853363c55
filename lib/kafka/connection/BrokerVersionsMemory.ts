import { brokerAddress, type BrokerEndpoint } from './brokerVersions';

/**
 * Remembers which brokers do not respond to ApiVersions, so that later connections can skip that request. A broker is
 * forgotten when a connection to it fails, because the broker may have been upgraded.
 */
export class BrokerVersionsMemory {
  /** True if any broker has failed to respond to ApiVersions. The other brokers are then probably just as old. */
  hasSeenLegacyBroker = false;
  /** The `host:port` of each broker that did not respond to ApiVersions. */
  readonly #addresses = new Set<string>();

  lacksApiVersions(broker: BrokerEndpoint): boolean {
    return this.#addresses.has(brokerAddress(broker));
  }

  markNoApiVersions(broker: BrokerEndpoint): void {
    this.hasSeenLegacyBroker = true;
    this.#addresses.add(brokerAddress(broker));
  }

  forget(broker: BrokerEndpoint): void {
    this.#addresses.delete(brokerAddress(broker));
  }
}
