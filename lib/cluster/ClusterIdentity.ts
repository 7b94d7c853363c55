import type { MonotonicMs } from '../common/delay';
import { ConnectorError } from '../common/errors';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';

/** If only some addresses lead to another cluster, ours gets this long to come back. */
const ABSENT_MS = 10_000;

/** The cluster that the data in ZooKeeper belongs to. */
export interface NamedCluster {
  readonly id: string;
  /** The node that says so. */
  readonly path: string;
}

/** The address may lead to one of our brokers again, so this is not a permanent error. */
export class ForeignBroker extends ConnectorError {
  readonly clusterId: string;

  constructor(broker: string, clusterId: string, ours: string) {
    const text = `the broker at ${broker} belongs to cluster ${clusterId}, not to ${ours}: check where that address leads`;
    super('BROKER_UNREACHABLE', text, { broker });
    this.clusterId = clusterId;
  }
}

/** A broker of another cluster. */
interface Sighting {
  readonly id: string;
  readonly firstMs: MonotonicMs;
  readonly lastMs: MonotonicMs;
}

/**
 * Which cluster this client belongs to: the one that ZooKeeper names, or else the first that responds. Addresses may
 * later lead to another one, whose topics have the same names but other offsets. Brokers have ids since Kafka 0.10.1.
 */
export class ClusterIdentity {
  #id: string | null = null;
  /** The addresses that have shown another id since one of our brokers last responded. */
  readonly #foreign = new Map<string, Sighting>();
  /** When one of our brokers last responded. */
  #seenMs: MonotonicMs = Number.NEGATIVE_INFINITY;

  get id(): string | null {
    return this.#id;
  }

  adopt(id: string): void {
    this.#id = id;
    this.#foreign.clear();
  }

  /** @throws ForeignBroker if the broker belongs to another cluster */
  check(endpoint: BrokerEndpoint, id: string | null): void {
    // Some servers that only speak Kafka's protocol send an empty id.
    if (id !== null && id !== '' && id !== (this.#id ??= id)) {
      const broker = brokerAddress(endpoint);
      const [seen, lastMs] = [this.#foreign.get(broker), performance.now()];
      this.#foreign.set(broker, { id, firstMs: seen?.id === id ? seen.firstMs : lastMs, lastMs });
      throw new ForeignBroker(broker, id, this.#id);
    }
    this.#seenMs = performance.now();
    this.#foreign.clear();
  }

  /** Whether only brokers of other clusters have responded since then. */
  hasOnlyForeign(sinceMs: number): boolean {
    return this.#seenMs < sinceMs && [...this.#foreign.values()].some(({ lastMs }) => lastMs >= sinceMs);
  }

  /**
   * The id of the cluster that has taken over our addresses, or null.
   *
   * @param known - our brokers, as of the last metadata
   * @param sinceMs - an address counts only if it has responded since then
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
