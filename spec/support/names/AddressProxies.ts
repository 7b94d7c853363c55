import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

import { errorCode } from '../../../lib/common/errorText';
import type { ServerAddress } from '../cluster/clusterFiles';

/** What a TCP proxy does with a connection that it has accepted. */
export type Behaviour = 'forwards' | 'hangs up' | 'is silent';

export const ADDRESSES = ['127.0.0.2', '127.0.0.3', '127.0.0.1'] as const;

/** Runs a TCP proxy on each of `ADDRESSES`. All proxies listen on the same port and forward to the same server. */
export class AddressProxies implements AsyncDisposable {
  port = 0;
  /** How many connections each address has accepted. */
  readonly accepted = ADDRESSES.map(() => 0);
  readonly #target: ServerAddress;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  #behaviours: readonly Behaviour[] = [];

  private constructor(target: ServerAddress) {
    this.#target = target;
  }

  static async to(target: ServerAddress, ...behaviours: readonly Behaviour[]): Promise<AddressProxies> {
    const proxies = new AddressProxies(target);
    proxies.become(...behaviours);
    try {
      for (const [index, address] of ADDRESSES.entries()) await proxies.#listen(address, index);
      return proxies;
    } catch (error) {
      await proxies[Symbol.asyncDispose]();
      // The OS chose a port that is free on the first address, but it may be taken on another. Try a new port.
      if (errorCode(error) === 'EADDRINUSE') return AddressProxies.to(target, ...behaviours);
      throw error;
    }
  }

  /**
   * Sets how each proxy treats new connections, in the order of `ADDRESSES`. A proxy for which no behaviour is given
   * forwards its connections.
   */
  treatNewConnections(...behaviours: readonly Behaviour[]): void {
    this.#behaviours = behaviours;
  }

  /** Like `treatNewConnections`, but also cuts all open connections. */
  become(...behaviours: readonly Behaviour[]): void {
    this.treatNewConnections(...behaviours);
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.become();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  async #listen(address: string, index: number): Promise<void> {
    const server = createServer((socket) => this.#accept(socket, index));
    this.#servers.push(server);
    await once(server.listen(this.port, address), 'listening');
    this.port = (server.address() as AddressInfo).port;
  }

  #accept(near: Socket, index: number): void {
    const ignore = (): void => undefined;
    this.accepted[index] = (this.accepted[index] ?? 0) + 1;
    this.#sockets.add(near.setNoDelay().on('error', ignore));
    near.on('close', () => this.#sockets.delete(near));
    const behaviour = this.#behaviours[index] ?? 'forwards';
    if (behaviour === 'hangs up') near.destroy();
    else if (behaviour === 'is silent') near.resume();
    else {
      const far = connect(this.#target.port, this.#target.host).setNoDelay().on('error', ignore);
      near.on('close', () => far.destroy()).pipe(far);
      far.on('close', () => near.end()).pipe(near);
    }
  }
}
