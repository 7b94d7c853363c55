import type { BrokerAddress } from '../cluster/clusterFiles';
import { FaultProxy, passBytes } from './FaultProxy';
import { KafkaRequest } from './kafkaFrames';
import type { Link } from './Link';

/**
 * Puts a proxy in front of each broker to inject network faults. Each fault affects only one client id, so other
 * consumer groups can use the same cluster undisturbed.
 */
export class MemberRoutes implements AsyncDisposable {
  readonly #proxies: FaultProxy[] = [];
  readonly #clientIds = new Map<Link, string | null>();
  readonly #silent = new Set<string | null>();

  /**
   * Starts a proxy for the broker, and returns the settings that make the broker advertise the proxy's address. Pass
   * this function as a cluster's `brokerProperties` option.
   */
  readonly advertise = async (broker: BrokerAddress): Promise<Record<string, string>> => {
    const proxy = await FaultProxy.to(broker, (link) => this.#carry(link));
    this.#proxies.push(proxy);
    return { 'advertised.listeners': `PLAINTEXT://${proxy.address}` };
  };

  /** Holds back all traffic to and from the client `clientId`, without closing its connections. */
  blackHole(clientId: string): void {
    this.#silent.add(clientId);
  }

  /** Undoes `blackHole` for the client `clientId`, and delivers the traffic that was held back. */
  heal(clientId: string): void {
    this.#silent.delete(clientId);
    for (const { lanes } of this.#linksOf(clientId)) for (const lane of Object.values(lanes)) lane.flush();
  }

  /** Resets all connections of the client `clientId`. */
  cut(clientId: string): void {
    for (const link of this.#linksOf(clientId)) link.reset();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  #linksOf(clientId: string): Link[] {
    return [...this.#clientIds].flatMap(([link, id]) => (id === clientId && !link.isClosed ? [link] : []));
  }

  #carry(link: Link): void {
    link.onFrames('requests', (frame) => {
      if (this.#clientIds.has(link)) return;
      const { clientId } = new KafkaRequest(frame).header;
      this.#clientIds.set(link, clientId);
      link.isSilent = () => this.#silent.has(clientId);
    });
    passBytes(link);
  }
}
