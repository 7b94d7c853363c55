import type { BrokerAddress, ServerAddress } from '../cluster/clusterFiles';
import { KafkaTap, type MetadataRequest } from './KafkaTap';

/** Holds a `KafkaTap`, a proxy that records and changes traffic, for each broker of a cluster. */
export class BrokerTaps implements AsyncDisposable {
  readonly #byId = new Map<number, KafkaTap>();
  readonly #kafka: string;
  readonly #clients: string;

  /** By default, only clients whose id starts with "member" are affected; producers and other brokers are not. */
  constructor(kafka: string, clients = 'member') {
    this.#kafka = kafka;
    this.#clients = clients;
  }

  /** For `brokerProperties` of a cluster: starts the broker's tap if it has none, and returns the settings that advertise it. */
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

  /** The Metadata requests to all brokers, grouped by broker. */
  get metadataRequests(): MetadataRequest[] {
    return this.all.flatMap(({ metadataRequests }) => metadataRequests);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.all.map((tap) => tap[Symbol.asyncDispose]()));
  }
}

/** The settings that make a broker of that release advertise this address. */
export function advertising(kafka: string, { host, port }: ServerAddress): Record<string, string> {
  if (!kafka.startsWith('0.8')) return { 'advertised.listeners': `PLAINTEXT://${host}:${port}` };
  return { 'advertised.host.name': host, 'advertised.port': String(port) };
}
