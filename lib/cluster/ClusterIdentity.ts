import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';

/**
 * Suppose that some of our broker addresses now lead to a different cluster, and the others do not respond. After this
 * time, the client concludes that its cluster was replaced. If all addresses lead to the other cluster, the client does
 * not wait.
 */
const ABSENT_MS = 10_000;

/** A cluster id that was read from ZooKeeper. It identifies the cluster that the data in ZooKeeper belongs to. */
export interface NamedCluster {
  readonly id: string;
  /** The path of the znode from which the cluster id was read. */
  readonly path: string;
}

/**
 * Thrown when a broker address leads to a different cluster. The error is retriable, because the address may lead to
 * one of our own brokers again later.
 */
export class ForeignBroker extends ConnectorError {
  readonly clusterId: string;

  constructor(broker: string, clusterId: string, ours: string) {
    const text = `the broker at ${broker} belongs to cluster ${clusterId}, not to ${ours}: check where that address leads`;
    super('BROKER_UNREACHABLE', text, { broker });
    this.clusterId = clusterId;
  }
}

/** The id of a different cluster that was seen at a broker address, with the first and last time it was seen. */
interface Sighting {
  readonly id: string;
  readonly firstMs: MonotonicMs;
  readonly lastMs: MonotonicMs;
}

/**
 * Tracks the id of the cluster that this client belongs to: the id stored in ZooKeeper, or else the id of the first
 * broker that responds. This detects when broker addresses later lead to a different cluster, whose topics may have the
 * same names but different offsets. Clusters have ids since Kafka 0.10.1.
 */
export class ClusterIdentity {
  #id: string | null = null;
  /** The broker addresses that lead to a different cluster. Cleared whenever a broker of our own cluster responds. */
  readonly #foreign = new Map<string, Sighting>();
  /** The time of the last response from any broker of our own cluster. */
  #seenMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  get id(): string | null {
    return this.#id;
  }

  adopt(id: string): void {
    this.#id = id;
    this.#foreign.clear();
  }

  /**
   * Compares the cluster id in a broker's response with ours. The first id that is seen becomes ours.
   *
   * @throws ForeignBroker if the broker belongs to a different cluster
   */
  check(endpoint: BrokerEndpoint, id: string | null): void {
    // Ignore an empty id, which some Kafka-compatible servers send.
    if (id !== null && id !== '' && id !== (this.#id ??= id)) {
      const broker = brokerAddress(endpoint);
      const [seen, lastMs] = [this.#foreign.get(broker), performance.now()];
      this.#foreign.set(broker, { id, firstMs: seen?.id === id ? seen.firstMs : lastMs, lastMs });
      throw new ForeignBroker(broker, id, this.#id);
    }
    this.#seenMs = performance.now();
    this.#foreign.clear();
  }

  /**
   * Returns true if, since `sinceMs`, a broker of a different cluster has responded and none of our own brokers has.
   */
  hasOnlyForeign(sinceMs: number): boolean {
    return this.#seenMs < sinceMs && [...this.#foreign.values()].some(({ lastMs }) => lastMs >= sinceMs);
  }

  /**
   * Returns the id of the cluster that has taken over our broker addresses, or null if there is none.
   *
   * @param known - our brokers according to the latest metadata
   * @param sinceMs - addresses that have not responded since this time are ignored
   */
  successorAt(known: readonly BrokerEndpoint[], sinceMs: number): string | null {
    const current = new Map([...this.#foreign].filter(([, { lastMs }]) => lastMs >= sinceMs));
    for (const { id, firstMs, lastMs } of current.values()) {
      const hasAll = known.every((broker) => current.get(brokerAddress(broker))?.id === id);
      if ((hasAll && known.length > 0) || lastMs - firstMs >= ABSENT_MS) return id;
    }
    return null;
  }
}
