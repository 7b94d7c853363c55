import { HOST, type QuorumRoute } from '../../support/cluster/clusterFiles';
import { FaultProxy } from '../../support/proxy/FaultProxy';
import type { Direction } from '../../support/proxy/Link';

/** The two connections between ZooKeeper servers. */
interface Route {
  /** A follower's connection to its leader. */
  readonly quorum: FaultProxy;
  /** Votes. The direction of this connection does not show which server leads. */
  readonly election: FaultProxy;
}

/**
 * The network between the servers of an ensemble: one proxy per direction between two servers. It can separate a
 * follower from its leader while clients still reach it.
 */
export class QuorumNetwork implements AsyncDisposable {
  /** By "from>to". */
  readonly #routes = new Map<string, Route>();

  /** The option `quorumRoute` of a cluster. */
  readonly route: QuorumRoute = async (from, to, { client, quorum, election }) => {
    // If a port is already taken, the cluster starts again on other ports.
    await this.#dispose(`${from}>${to}`);
    const route = {
      quorum: await FaultProxy.to({ host: HOST, port: quorum }),
      election: await FaultProxy.to({ host: HOST, port: election }),
    };
    this.#routes.set(`${from}>${to}`, route);
    return { client, quorum: route.quorum.port, election: route.election.port };
  };

  /**
   * From now on, nothing arrives from the follower at its leader ('requests'), from the leader at the follower
   * ('responses'), or in both directions. No connection is closed. Votes are always blocked in both directions, so
   * that the follower cannot return.
   */
  silence(follower: number, leader: number, direction: Direction | 'both'): void {
    this.#routes.get(`${follower}>${leader}`)?.quorum.blackHole(direction);
    for (const { election } of this.#between(follower, leader)) election.blackHole();
  }

  heal(): void {
    for (const { quorum, election } of this.#routes.values()) {
      quorum.heal();
      election.heal();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#routes.keys()].map((name) => this.#dispose(name)));
  }

  #between(one: number, other: number): Route[] {
    const routes = [this.#routes.get(`${one}>${other}`), this.#routes.get(`${other}>${one}`)];
    return routes.filter((route) => route !== undefined);
  }

  async #dispose(name: string): Promise<void> {
    const route = this.#routes.get(name);
    this.#routes.delete(name);
    await route?.quorum[Symbol.asyncDispose]();
    await route?.election[Symbol.asyncDispose]();
  }
}
