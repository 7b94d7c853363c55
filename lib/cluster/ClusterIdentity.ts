import { ConnectorError } from '../common/errors';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';

/** If only some addresses lead to another cluster, ours gets this long to come back. */
const ABSENT_MS = 10_000;

/**
 * Which cluster this client belongs to: the one that ZooKeeper names, or else the first that responds. Addresses may
 * later lead to another one, whose topics have the same names but other offsets. Brokers have ids since Kafka 0.10.1.
 */
export class ClusterIdentity {
  #id: string | null = null;
  /** The addresses that have shown another id since one of our brokers last responded. */
  readonly #foreign = new Map<string, { readonly id: string; readonly sinceMs: number }>();
  /** When one of our brokers last responded, by performance.now(). */
  #seenMs = Number.NEGATIVE_INFINITY;

  get id(): string | null {
    return this.#id;
  }

  adopt(id: string): void {
    this.#id = id;
    this.#foreign.clear();
  }

  /** @throws ConnectorError BROKER_UNREACHABLE if the broker belongs to another cluster */
  check(endpoint: BrokerEndpoint, id: string | null): void {
    // Some servers that only speak Kafka's protocol send an empty id.
    if (id !== null && id !== '' && id !== (this.#id ??= id)) {
      const broker = brokerAddress(endpoint);
      if (this.#foreign.get(broker)?.id !== id) this.#foreign.set(broker, { id, sinceMs: performance.now() });
      const text = `the broker at ${broker} belongs to cluster ${id}, not to ${this.#id}: check where that address leads`;
      throw new ConnectorError('BROKER_UNREACHABLE', text, { broker });
    }
    this.#seenMs = performance.now();
    this.#foreign.clear();
  }

  /** Whether only brokers of other clusters have responded since then. */
  hasOnlyForeign(sinceMs: number): boolean {
    return this.#seenMs < sinceMs && this.#foreign.size > 0;
  }

  /**
   * The id of the cluster that has taken over our addresses, or null.
   *
   * @param known - our brokers, as of the last metadata
   */
  successorAt(known: readonly BrokerEndpoint[]): string | null {
    for (const { id, sinceMs } of this.#foreign.values()) {
      const hasAll = known.every((broker) => this.#foreign.get(brokerAddress(broker))?.id === id);
      if ((hasAll && known.length > 0) || performance.now() - sinceMs >= ABSENT_MS) return id;
    }
    return null;
  }
}
