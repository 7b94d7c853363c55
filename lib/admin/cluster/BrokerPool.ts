import type { Connect } from '../../cluster/metadataFromAnyOf';
import { ConnectorError } from '../../common/errors';
import { withinTime } from '../../common/withinTime';
import type { BrokerConnection } from '../../kafka/connection/BrokerConnection';
import {
  brokerAddress,
  supportsApiVersions,
  type BrokerEndpoint,
  type BrokerVersions,
} from '../../kafka/connection/brokerVersions';
import type { KafkaRequest } from '../../kafka/protocol/wire';

/** Kafka 0.9 is recognised only by 2 s of silence. */
const MIN_OLD_BROKER_MS = 3_000;

/**
 * The connections of one call: one per broker, with pipelined requests. A broker that has failed is not tried again, so
 * the call waits for it only once.
 */
export class BrokerPool {
  readonly #connect: Connect;
  readonly #serverTimeoutMs: number;
  readonly #signal: AbortSignal;
  /** By address and time limit: the metadata may show that a silent bootstrap server is not of 0.9. */
  readonly #connections = new Map<string, Promise<BrokerConnection>>();
  /** The first failure of each broker, by address. */
  readonly #failures = new Map<string, unknown>();

  /** @param signal - closes all connections; requests then reject with its reason */
  constructor(connect: Connect, serverTimeoutMs: number, signal: AbortSignal) {
    this.#connect = connect;
    this.#serverTimeoutMs = serverTimeoutMs;
    this.#signal = signal;
  }

  async versionsOf(broker: BrokerEndpoint): Promise<BrokerVersions> {
    return (await this.#connectionTo(broker)).versions;
  }

  async request<T>(
    broker: BrokerEndpoint,
    request: (versions: BrokerVersions) => KafkaRequest<T>,
  ): Promise<T> {
    const connection = await this.#connectionTo(broker);
    const message = request(connection.versions);
    try {
      return await connection.request(message, { timeoutMs: this.#serverTimeoutMs });
    } catch (error) {
      const address = brokerAddress(broker);
      if (!this.#failures.has(address)) this.#failures.set(address, this.#signal.reason ?? error);
      throw this.#failures.get(address);
    }
  }

  #connectionTo(broker: BrokerEndpoint): Promise<BrokerConnection> {
    const limitMs = Math.max(this.#serverTimeoutMs, supportsApiVersions(broker) ? 0 : MIN_OLD_BROKER_MS);
    const key = `${brokerAddress(broker)} ${limitMs}`;
    const connection = this.#connections.get(key) ?? this.#open(broker, limitMs);
    this.#connections.set(key, connection);
    return connection;
  }

  #open(endpoint: BrokerEndpoint, limitMs: number): Promise<BrokerConnection> {
    const broker = brokerAddress(endpoint);
    const late = (): Error =>
      new ConnectorError('BROKER_UNREACHABLE', `broker ${broker} did not respond within ${limitMs} ms`, {
        broker,
      });
    return withinTime({ limitMs, late, signal: this.#signal }, async (signal) => {
      const connection = await this.#connect(endpoint, signal);
      if (signal.aborted) connection.close();
      else this.#signal.addEventListener('abort', () => connection.close());
      return connection;
    });
  }
}
