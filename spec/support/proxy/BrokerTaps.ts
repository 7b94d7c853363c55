import type { BrokerAddress, ServerAddress } from '../cluster/clusterFiles';
import { KafkaTap, type MetadataRequest } from './KafkaTap';

/** Holds a `KafkaTap`, a proxy that records and changes traffic, for each broker of a cluster. */
export class BrokerTaps implements AsyncDisposable {
  readonly #byId = new Map<number, KafkaTap>();
  readonly #kafka: string;
  readonly #clients: string;

  /**
   * `kafka` is the brokers' Kafka release. `clients` is a client id prefix: the proxies record only the traffic of
   * matching clients (see `KafkaTap.start`). The default prefix, "member", excludes producers and other brokers.
   */
  constructor(kafka: string, clients = 'member') {
    this.#kafka = kafka;
    this.#clients = clients;
  }

  /**
   * Starts a proxy for `broker` if it has none, and returns the settings that make the broker advertise the proxy's
   * address. Pass this function as a cluster's `brokerProperties` option.
   */
  readonly advertise = async (broker: BrokerAddress): Promise<Record<string, string>> => {
    const tap = this.#byId.get(broker.id) ?? (await KafkaTap.start(broker, this.#clients));
    tap.proxy.target = broker;
    this.#byId.set(broker.id, tap);
    return advertising(this.#kafka, tap.proxy);
  };

  get all(): KafkaTap[] {
    return [...this.#byId.values()];
  }

  of(id: number): KafkaTap {
    const tap = this.#byId.get(id);
    if (tap === undefined)
      throw new Error(`Broker ${id} has no tap. Check the id, and the option "taps" of startCluster`);
    return tap;
  }

  /** The Metadata requests that the proxies have recorded, in one list that is ordered by broker. */
  get metadataRequests(): MetadataRequest[] {
    return this.all.flatMap(({ metadataRequests }) => metadataRequests);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((tap) => tap[Symbol.asyncDispose]()));
  }
}

/** Returns the settings that make a broker of the Kafka release `kafka` advertise the given host and port. */
export function advertising(kafka: string, { host, port }: ServerAddress): Record<string, string> {
  if (!kafka.startsWith('0.8')) return { 'advertised.listeners': `PLAINTEXT://${host}:${port}` };
  return { 'advertised.host.name': host, 'advertised.port': String(port) };
}
