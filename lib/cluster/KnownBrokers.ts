import { ConnectorError } from '../common/errors';
import { brokerAddress, knownBroker, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { firstToConnect } from '../kafka/connection/firstToConnect';
import type { BrokerAddress } from '../kafka/protocol/metadata';
import type { BrokerPool } from './BrokerPool';
import type { ZookeeperRegistry } from './ZookeeperRegistry';

/** If a broker has not responded after this time, the next one is asked in parallel. */
export const HEAD_START_MS = 1_000;

export interface AnyBrokerOptions {
  readonly signal: AbortSignal;
  readonly headStartMs?: number | undefined;
  /** In this order. Default: all, which reads the registrations in ZooKeeper. */
  readonly among?: readonly BrokerEndpoint[];
}

/** The brokers that this client can ask: from `bootstrap.servers`, from ZooKeeper, and from the last metadata. */
export class KnownBrokers {
  readonly #pool: BrokerPool;
  readonly #registry: () => ZookeeperRegistry | null;
  readonly #given: readonly BrokerEndpoint[];
  /** The given ones, with the version of the oldest registration. */
  #bootstrap: readonly BrokerEndpoint[];
  /** Those in ZooKeeper at the last look, after the bootstrap servers. */
  #configured: readonly BrokerEndpoint[];
  /** Those in the last metadata, by id. So the client finds its cluster when no bootstrap server is left. */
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

  /** Whether brokers were registered in ZooKeeper at the last look. */
  get areRegistered(): boolean {
    return this.#configured !== this.#bootstrap;
  }

  /** The same object for each mention of a broker, until the next metadata. */
  byId(id: number): BrokerEndpoint | undefined {
    return this.#advertised.get(id);
  }

  /** A broker that a response names, with what is known about it. */
  at(address: BrokerAddress): BrokerEndpoint {
    const known = this.byId(address.id);
    const isSame = known !== undefined && brokerAddress(known) === brokerAddress(address);
    return isSame ? known : knownBroker(address, this.#configured);
  }

  /** Takes the brokers from a metadata response. Other addresses are only needed while none of these responds. */
  advertise(addresses: readonly BrokerAddress[]): void {
    this.#advertised = new Map(addresses.map((one) => [one.id, knownBroker(one, this.#configured)]));
    const { advertised } = this;
    if (advertised.some((broker) => this.#pool.isConnected(broker))) this.#pool.keepOnly(advertised);
  }

  /**
   * All addresses, in the order in which to try them.
   *
   * @throws ConnectorError if ZooKeeper cannot be read, or has no usable broker and there are no bootstrap servers
   */
  async all(registry = this.#registry()): Promise<BrokerEndpoint[]> {
    const given = this.#given;
    const registered = (await registry?.brokers({ mayBeNone: given.length > 0 })) ?? [];
    // Expect the behaviour of the oldest broker from those without a registration, also while ZooKeeper is not read.
    const registrationVersion = Math.min(...registered.map((broker) => broker.registrationVersion));
    if (registry !== null)
      this.#bootstrap =
        registered.length === 0 ? given : given.map((broker) => ({ ...broker, registrationVersion }));
    this.#configured = registered.length === 0 ? this.#bootstrap : [...this.#bootstrap, ...registered];
    // A registration is newer than the last metadata, and a broker that has lost it may be cut off.
    const advertised = this.advertised.filter(
      ({ id }) => registered.length === 0 || registered.some((broker) => broker.id === id),
    );
    const all = [...advertised, ...this.#configured];
    return this.inOrderToTry([...new Map(all.map((broker) => [brokerAddress(broker), broker])).values()]);
  }

  /**
   * Brokers with an open connection come first. Bootstrap servers, which have no id, follow: they are reachable from
   * here, and so are the addresses that they advertise. Otherwise the order is random.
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

  /** The result of the first broker whose attempt succeeds. */
  async askAny<T>(
    attempt: (broker: BrokerEndpoint, signal: AbortSignal) => Promise<T>,
    { signal, headStartMs = HEAD_START_MS, among: given }: AnyBrokerOptions,
  ): Promise<T> {
    const among = given ?? (await this.all());
    if (among.length === 0) throw new ConnectorError('BROKER_UNREACHABLE', 'no broker is known');
    return firstToConnect({ among, attempt, headStartMs, signal, discard: () => undefined });
  }
}
