import { ConnectorError } from '../common/errors';
import { brokerAddress, knownBroker, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { firstToConnect } from '../kafka/connection/firstToConnect';
import type { BrokerAddress } from '../kafka/protocol/metadata';
import type { BrokerPool } from './BrokerPool';
import { isSameAddress } from './sameBroker';
import type { ZookeeperRegistry } from './ZookeeperRegistry';

/** If a broker has not responded after this time, the next one is asked in parallel. */
export const HEAD_START_MS = 1_000;

export interface AnyBrokerOptions {
  readonly signal: AbortSignal;
  readonly headStartMs?: number | undefined;
  /** The brokers to ask, in order. Defaults to all known brokers, which requires reading ZooKeeper if it is in use. */
  readonly among?: readonly BrokerEndpoint[];
}

/** The brokers that this client can ask: from `bootstrap.servers`, from ZooKeeper, and from the last metadata. */
export class KnownBrokers {
  readonly #pool: BrokerPool;
  readonly #registry: () => ZookeeperRegistry | null;
  readonly #given: readonly BrokerEndpoint[];
  /**
   * The bootstrap servers. Their Kafka version is unknown, so they are assumed to be as old as the oldest broker that
   * is registered in ZooKeeper.
   */
  #bootstrap: readonly BrokerEndpoint[];
  /** The bootstrap servers, followed by the brokers that were registered in ZooKeeper when it was last read. */
  #configured: readonly BrokerEndpoint[];
  /** The brokers in the latest metadata, by id. They keep the cluster reachable if all bootstrap servers go away. */
  #advertised = new Map<number, BrokerEndpoint>();

  constructor(
    pool: BrokerPool,
    bootstrap: readonly BrokerEndpoint[],
    registry: () => ZookeeperRegistry | null,
  ) {
    this.#pool = pool;
    this.#given = this.#bootstrap = this.#configured = bootstrap;
    this.#registry = registry;
  }

  get bootstrap(): readonly BrokerEndpoint[] {
    return this.#bootstrap;
  }

  get advertised(): BrokerEndpoint[] {
    return [...this.#advertised.values()];
  }

  /** True if the last read of ZooKeeper found at least one registered broker. */
  get areRegistered(): boolean {
    return this.#configured !== this.#bootstrap;
  }

  /** The number of brokers in the latest metadata or, until there is any, in the last read of ZooKeeper. */
  get liveCount(): number {
    return this.#advertised.size > 0
      ? this.#advertised.size
      : this.#configured.length - this.#bootstrap.length;
  }

  /**
   * Returns the broker with this id from the latest metadata. The object stays the same until the next metadata
   * arrives.
   */
  byId(id: number): BrokerEndpoint | undefined {
    return this.#advertised.get(id);
  }

  /** Returns the endpoint for a broker address in a response, including what is already known about that broker. */
  at(address: BrokerAddress): BrokerEndpoint {
    const known = this.byId(address.id);
    const isSame = known !== undefined && isSameAddress(known, address);
    return isSame ? known : knownBroker(address, this.#configured);
  }

  /**
   * Stores the broker list of a metadata response. As soon as the client is connected to a broker in that list, it no
   * longer needs other addresses, such as a DNS alias in `bootstrap.servers`. This method then closes the shared
   * connections to them.
   */
  advertise(addresses: readonly BrokerAddress[]): void {
    this.#advertised = new Map(addresses.map((one) => [one.id, knownBroker(one, this.#configured)]));
    const { advertised } = this;
    if (advertised.some((broker) => this.#pool.isConnected(broker))) this.#pool.keepOnly(advertised);
  }

  /**
   * Returns all known broker addresses, in the order in which to try them.
   *
   * @throws ConnectorError if ZooKeeper cannot be read, or if it has no usable broker and there are no bootstrap
   *   servers
   */
  async all(registry = this.#registry()): Promise<BrokerEndpoint[]> {
    const given = this.#given;
    const registered = (await registry?.brokers({ mayBeNone: given.length > 0 })) ?? [];
    // Bootstrap servers have no registration in ZooKeeper that would show their Kafka version. Assume that they run the
    // oldest version among the registered brokers. While ZooKeeper is not in use, keep the last assumed version.
    const registrationVersion = Math.min(...registered.map((broker) => broker.registrationVersion));
    if (registry !== null)
      this.#bootstrap =
        registered.length === 0 ? given : given.map((broker) => ({ ...broker, registrationVersion }));
    this.#configured = registered.length === 0 ? this.#bootstrap : [...this.#bootstrap, ...registered];
    // Skip advertised brokers that are no longer registered in ZooKeeper. The registrations are more recent than the
    // metadata, and such a broker may be cut off from its cluster.
    const advertised = this.advertised.filter(
      ({ id }) => registered.length === 0 || registered.some((broker) => broker.id === id),
    );
    const all = [...advertised, ...this.#configured];
    return this.inOrderToTry([...new Map(all.map((broker) => [brokerAddress(broker), broker])).values()]);
  }

  /**
   * Sorts brokers into the order in which to try them. Within each of these groups, the order is random:
   *
   * 1. Brokers with an open connection.
   * 2. Bootstrap servers, which have no id. The user chose them, so they should be reachable from this host.
   * 3. All other brokers.
   */
  inOrderToTry(brokers: readonly BrokerEndpoint[]): BrokerEndpoint[] {
    const rankOf = (broker: BrokerEndpoint): number => {
      if (this.#pool.isConnected(broker)) return 0;
      return broker.id === undefined ? 1 : 2;
    };
    return brokers
      .map((broker) => ({ broker, rank: rankOf(broker) + Math.random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ broker }) => broker);
  }

  /**
   * Runs `attempt` on one broker after another, and returns the first successful result. If a broker has not responded
   * after `headStartMs`, the next one is asked in parallel.
   */
  async askAny<T>(
    attempt: (broker: BrokerEndpoint, signal: AbortSignal) => Promise<T>,
    { signal, headStartMs = HEAD_START_MS, among: given }: AnyBrokerOptions,
  ): Promise<T> {
    const among = given ?? (await this.all());
    if (among.length === 0) throw new ConnectorError('BROKER_UNREACHABLE', 'no broker is known');
    return firstToConnect({ among, attempt, headStartMs, signal, discard: () => undefined });
  }
}
