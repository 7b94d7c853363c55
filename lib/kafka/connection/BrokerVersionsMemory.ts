import { brokerAddress, type BrokerEndpoint } from './brokerVersions';

/**
 * Remembers which brokers do not respond to ApiVersions, so that it is sent to them only once. An entry is removed when
 * a connection to that address fails, because the broker may have been upgraded.
 */
export class BrokerVersionsMemory {
  /** Whether any broker has lacked ApiVersions, so that the others probably do, too. */
  hasSeenLegacyBroker = false;
  /** Addresses that did not respond. */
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
