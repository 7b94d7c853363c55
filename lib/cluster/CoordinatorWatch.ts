import { Deadline } from '../common/Deadline';
import { Wakeup } from '../common/Wakeup';
import type { Context } from '../config/Context';
import { brokerAddress, type BrokerEndpoint } from '../kafka/connection/brokerVersions';
import { metadataRequest } from '../kafka/protocol/metadata';
import type { Cluster } from './Cluster';
import { findCoordinator } from './findCoordinator';
import { HEAD_START_MS } from './KnownBrokers';

/**
 * The pause between checks, and the time limit of each. A new coordinator waits one session timeout for each member.
 * With the default of 10 s, this leaves time for a check and for the next heartbeat.
 */
const CHECK_MS = 4_000;

/** Something that keeps a connection to a group's coordinator. */
export interface CoordinatorClient {
  readonly group: string;
  /** Returns the broker that it is connected to, if any. */
  readonly broker: () => BrokerEndpoint | undefined;
  readonly onReplaced: () => void;
}

/**
 * Asks other brokers whether the coordinator that we are connected to has been replaced. It cannot say so itself if it
 * is dead, or cut off from its controller. In the second case it still accepts heartbeats, and only its writes fail.
 *
 * The Java consumer notices that because it commits every 5 s, even if no position has moved. We do not, so the check
 * also runs periodically.
 */
export class CoordinatorWatch {
  readonly #cluster: Pick<Cluster, 'pool' | 'brokers' | 'hints'>;
  readonly #logger: Context['logger'];
  readonly #clients = new Set<CoordinatorClient>();
  readonly #wakeup = new Wakeup();
  /** Ends the checks. Null while there are no clients. */
  #running: AbortController | null = null;

  constructor(cluster: Pick<Cluster, 'pool' | 'brokers' | 'hints'>, logger: Context['logger']) {
    this.#cluster = cluster;
    this.#logger = logger;
  }

  /** Call this whenever the client has connected to a broker. */
  add(client: CoordinatorClient): void {
    this.#clients.add(client);
    // If the connections lead to different brokers, one of them is wrong.
    const brokers = [...this.#clients]
      .filter(({ group }) => group === client.group)
      .flatMap((one) => one.broker() ?? []);
    if (new Set(brokers.map(brokerAddress)).size > 1) this.checkNow();
    if (this.#running !== null) return;
    this.#running = new AbortController();
    void this.#run(this.#running.signal);
  }

  remove(client: CoordinatorClient): void {
    this.#clients.delete(client);
    if (this.#clients.size > 0) return;
    this.#running?.abort();
    this.#running = null;
  }

  close(): void {
    for (const client of this.#clients) this.remove(client);
  }

  checkNow(): void {
    this.#wakeup.wake();
  }

  async #run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#wakeup.wait(signal, CHECK_MS);
      for (const client of this.#clients) {
        const broker = client.broker();
        // One check serves all clients of a coordinator.
        if (broker !== undefined && this.#clientsOf(client.group, broker)[0] === client)
          await this.#check(client.group, broker, signal);
      }
    }
  }

  async #check(group: string, broker: BrokerEndpoint, signal: AbortSignal): Promise<void> {
    const successor = await new Deadline(CHECK_MS, signal)
      .run((ending) => this.#successorOf(group, broker, ending))
      .catch(() => null);
    if (successor === null) return;
    this.#logger.info(
      `broker ${brokerAddress(successor)} has replaced ${brokerAddress(broker)} as the group coordinator`,
    );
    for (const client of this.#clientsOf(group, broker)) client.onReplaced();
  }

  /** Returns the broker that has replaced this coordinator, or null. Rejects if no other broker names a coordinator. */
  async #successorOf(
    group: string,
    coordinator: BrokerEndpoint,
    signal: AbortSignal,
  ): Promise<BrokerEndpoint | null> {
    const { brokers } = this.#cluster;
    const ask = async (all: readonly BrokerEndpoint[]): Promise<BrokerEndpoint | null> => {
      const among = brokers.inOrderToTry(all.filter((one) => !isSame(one, coordinator)));
      const named = await findCoordinator(this.#cluster, group, { signal, among });
      return isSame(named, coordinator) ? null : named;
    };
    const successor = await ask(brokers.advertised);
    if (successor === null) return null;
    // The broker that has answered may be the one that is cut off. Such a broker still lists the others, but they no
    // longer list it. So only those that our coordinator lists can overrule it.
    const listed = await new Deadline(HEAD_START_MS, signal)
      .run((ending) => this.#brokersKnownTo(coordinator, ending))
      .catch(() => null);
    if (listed !== null) return ask(listed);
    // Our coordinator is dead or slow. Let a third broker decide, if there is one.
    const neutral = brokers.advertised.filter((one) => !isSame(one, coordinator) && !isSame(one, successor));
    return neutral.length === 0 ? successor : ask(neutral);
  }

  async #brokersKnownTo(broker: BrokerEndpoint, signal: AbortSignal): Promise<BrokerEndpoint[]> {
    const { pool, brokers } = this.#cluster;
    // Kafka 0.8 and 0.9 cannot be asked for no topics.
    const { legacy } = await pool.versionsOf(broker, signal);
    const metadata = await pool.request(broker, metadataRequest(legacy === null ? [] : 'all'), { signal });
    return metadata.brokers.map((one) => brokers.at(one));
  }

  #clientsOf(group: string, coordinator: BrokerEndpoint): CoordinatorClient[] {
    return [...this.#clients].filter((client) => {
      const broker = client.broker();
      return client.group === group && broker !== undefined && isSame(broker, coordinator);
    });
  }
}

function isSame(a: BrokerEndpoint, b: BrokerEndpoint): boolean {
  return brokerAddress(a) === brokerAddress(b);
}
