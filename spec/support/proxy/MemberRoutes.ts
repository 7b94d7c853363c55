import type { BrokerAddress } from '../cluster/clusterFiles';
import { FaultProxy, passBytes } from './FaultProxy';
import { KafkaRequest } from './kafkaFrames';
import type { Link } from './Link';

/** Puts a proxy in front of each broker. Each fault affects only one client id, so groups can share the cluster. */
export class MemberRoutes implements AsyncDisposable {
  readonly #proxies: FaultProxy[] = [];
  readonly #clientIds = new Map<Link, string | null>();
  readonly #silent = new Set<string | null>();

  /** For `brokerProperties` of a cluster: starts the broker's proxy, and returns the settings that advertise it. */
  readonly advertise = async (broker: BrokerAddress): Promise<Record<string, string>> => {
    const proxy = await FaultProxy.to(broker, (link) => this.#carry(link));
    this.#proxies.push(proxy);
    return { 'advertised.listeners': `PLAINTEXT://${proxy.address}` };
  };

  /** Holds back all traffic of this client in both directions, without closing its connections. */
  blackHole(clientId: string): void {
    this.#silent.add(clientId);
  }

  /** Ends the client's black hole, and delivers everything that was sent in the meantime. */
  heal(clientId: string): void {
    this.#silent.delete(clientId);
    for (const { lanes } of this.#linksOf(clientId)) for (const lane of Object.values(lanes)) lane.flush();
  }

  /** Resets the connections of this client. */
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
