import { setTimeout as sleep } from 'node:timers/promises';

import type { BrokerAddress, ServerAddress } from '../../../support/cluster/clusterFiles';
import { Draw } from '../../../support/Draw';
import { responseOfDeposed } from '../../../support/proxy/deposedCoordinator';
import { FaultProxy } from '../../../support/proxy/FaultProxy';
import { KafkaRequest } from '../../../support/proxy/kafkaFrames';
import type { WireFact } from '../check/History';
import type { Latency, MemberPlan, NetworkFault, Side, Target } from '../plan/Schedule';
import { FaultyConnection, RESEND_MS } from './FaultyConnection';
import { kafkaProtocol } from './kafkaProtocol';
import type { Routes } from './redirect';
import { zookeeperProtocol } from './zookeeperProtocol';

/**
 * Routes one member's connections through its own proxies, one per server, so that a fault can hit only that member.
 */
export class Gateway {
  /**
   * If set, the proxy for the broker with the id `broker` imitates a stale coordinator: one that is cut off from its
   * cluster and does not know that it has been replaced. `kafka` is the Kafka version to imitate.
   */
  deposed: { readonly broker: number; readonly kafka: string } | null = null;
  #latency: Latency;
  readonly #draw: Draw;
  readonly #record: (fact: WireFact) => void;
  /** One proxy for each server, in the order in which the servers were passed to `open`. */
  readonly #proxies: FaultProxy[] = [];
  #connections: FaultyConnection[] = [];
  #faults: NetworkFault[] = [];

  constructor({ seed, latency }: Pick<MemberPlan, 'seed' | 'latency'>, record: (fact: WireFact) => void) {
    this.#latency = latency;
    this.#draw = new Draw(seed);
    this.#record = record;
  }

  async open(servers: readonly (ServerAddress | BrokerAddress)[]): Promise<Routes> {
    const routes = servers.map(async (server) => [server.port, await this.#openProxy(server)] as const);
    return Object.fromEntries(await Promise.all(routes));
  }

  /** Sends new connections to these servers, instead of those that were passed to `open`. */
  leadTo(servers: readonly ServerAddress[]): void {
    for (const [index, proxy] of this.#proxies.entries()) proxy.target = servers[index] ?? proxy.target;
  }

  cutBrokers(): void {
    for (const proxy of this.#proxies) if ('id' in proxy.target) proxy.cut();
  }

  /** The ZooKeeper sessions or member ids of the open connections. */
  sessions(side: Side): string[] {
    const protocol = side === 'zookeeper' ? zookeeperProtocol : kafkaProtocol;
    const open = this.#connections.filter((one) => one.protocol === protocol && !one.isClosed);
    return [...new Set(open.flatMap(({ session }) => session ?? []))];
  }

  add(fault: NetworkFault): void {
    this.#faults.push(fault);
  }

  /** Ends the fault. Resolves when the frames that it has delayed have arrived. */
  async remove(fault: NetworkFault): Promise<void> {
    this.#faults = this.#faults.filter((one) => one !== fault);
    for (const connection of this.#connections) connection.faultIsOver();
    if (fault.kind === 'silence') await sleep(RESEND_MS);
    if (fault.kind === 'slow') await sleep(fault.delayMs);
  }

  hurry(): void {
    this.#latency = { frameMs: 0, writeMs: 0 };
  }

  async close(): Promise<void> {
    await Promise.all(this.#proxies.map((proxy) => proxy[Symbol.asyncDispose]()));
  }

  async #openProxy(server: ServerAddress | BrokerAddress): Promise<number> {
    const names: Target[] = 'id' in server ? ['all', 'brokers', server.id] : ['all', 'zookeeper'];
    const options = {
      protocol: 'id' in server ? kafkaProtocol : zookeeperProtocol,
      latency: () => this.#latency,
      draw: this.#draw,
      record: this.#record,
      staleResponseTo: (request: Buffer) =>
        'id' in server && server.id === this.deposed?.broker
          ? responseOfDeposed(new KafkaRequest(request), this.deposed.kafka)
          : null,
    };
    const proxy = await FaultProxy.to(server, (link) => {
      const spared = this.#faults.filter((fault) => fault.kind === 'silence' && fault.sparesNew);
      const isHit = ({ target }: NetworkFault): boolean =>
        target === 'phase watch' ? connection.watchesPhase : names.includes(target);
      const faults = (): NetworkFault[] =>
        this.#faults.filter((fault) => isHit(fault) && !spared.includes(fault));
      const connection: FaultyConnection = new FaultyConnection(link, { ...options, faults });
      this.#connections = [...this.#connections.filter(({ isClosed }) => !isClosed), connection];
    });
    this.#proxies.push(proxy);
    return proxy.port;
  }
}
