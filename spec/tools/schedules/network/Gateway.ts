import { once } from 'node:events';
import net, { type AddressInfo, type Server } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

import { HOST, type BrokerAddress, type ServerAddress } from '../../../support/cluster/clusterFiles';
import { Draw } from '../../../support/Draw';
import type { WireFact } from '../check/History';
import type { Latency, MemberPlan, NetworkFault, Target } from '../plan/Schedule';
import { kafkaProtocol } from './kafkaProtocol';
import { Link, RESEND_MS } from './Link';
import type { Routes } from './redirect';
import { zookeeperProtocol } from './zookeeperProtocol';

/** The network of one member: a proxy for each server, so that a fault can hit this member alone. */
export class Gateway {
  #latency: Latency;
  readonly #draw: Draw;
  readonly #record: (fact: WireFact) => void;
  readonly #proxies: Server[] = [];
  #links: Link[] = [];
  #faults: NetworkFault[] = [];

  constructor({ seed, latency }: MemberPlan, record: (fact: WireFact) => void) {
    this.#latency = latency;
    this.#draw = new Draw(seed);
    this.#record = record;
  }

  async open(servers: readonly (ServerAddress | BrokerAddress)[]): Promise<Routes> {
    const routes = servers.map(async (server) => [server.port, await this.#openProxy(server)] as const);
    return Object.fromEntries(await Promise.all(routes));
  }

  add(fault: NetworkFault): void {
    this.#faults.push(fault);
  }

  /** Resolves when the frames that the fault has delayed have arrived. */
  async remove(fault: NetworkFault): Promise<void> {
    this.#faults = this.#faults.filter((one) => one !== fault);
    for (const link of this.#links) link.faultIsOver();
    if (fault.kind === 'silence') await sleep(RESEND_MS);
    if (fault.kind === 'slow') await sleep(fault.delayMs);
  }

  hurry(): void {
    this.#latency = { frameMs: 0, writeMs: 0 };
  }

  close(): void {
    for (const proxy of this.#proxies) proxy.close();
    for (const link of this.#links) link.reset();
  }

  async #openProxy(server: ServerAddress | BrokerAddress): Promise<number> {
    const names: Target[] = 'id' in server ? ['all', 'brokers', server.id] : ['all', 'zookeeper'];
    const options = {
      protocol: 'id' in server ? kafkaProtocol : zookeeperProtocol,
      latency: () => this.#latency,
      draw: this.#draw,
      record: this.#record,
    };
    const proxy = net.createServer({ noDelay: true }, (member) => {
      const spared = this.#faults.filter((fault) => fault.kind === 'silence' && fault.sparesNew);
      const faults = (): NetworkFault[] =>
        this.#faults.filter((fault) => names.includes(fault.target) && !spared.includes(fault));
      const link = new Link(member, net.connect({ host: HOST, port: server.port, noDelay: true }), {
        ...options,
        faults,
      });
      this.#links = [...this.#links.filter(({ isClosed }) => !isClosed), link];
    });
    this.#proxies.push(proxy);
    await once(proxy.listen(0, HOST), 'listening');
    return (proxy.address() as AddressInfo).port;
  }
}
