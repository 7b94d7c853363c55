import { brokerAddress, type BrokerEndpoint } from './brokerVersions';

/**
 * Remembers which brokers do not respond to ApiVersions, so that they are asked only once. An entry is removed when a
 * connection to that address fails, because the broker may have been upgraded.
 */
export class BrokerVersionsMemory {
  /** Whether any broker has ever been mute, so that others probably are, too. */
  hasSeenOldBroker = false;
  /** Addresses that did not respond. */
  readonly #mute = new Set<string>();

  lacksApiVersions(broker: BrokerEndpoint): boolean {
    return this.#mute.has(brokerAddress(broker));
  }

  markNoApiVersions(broker: BrokerEndpoint): void {
    this.hasSeenOldBroker = true;
    this.#mute.add(brokerAddress(broker));
  }

  forget(broker: BrokerEndpoint): void {
    this.#mute.delete(brokerAddress(broker));
  }
}
