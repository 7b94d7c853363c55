import { once } from 'node:events';
import net, { type AddressInfo, type Server } from 'node:net';

import { HeldPort } from '../../../lib/testing/network/HeldPort';
import { HOST, type ServerAddress } from '../cluster/clusterFiles';
import { Link, type Direction, type Faults } from './Link';

/**
 * A connection handler, which `FaultProxy` calls for each new connection. It must forward data and close events between
 * the client and the server.
 */
export type Carrier = (link: Link) => void;

/** A connection handler that forwards all bytes unchanged. */
export const passBytes: Carrier = (link) => {
  link.client.on('data', (chunk: Buffer) => link.pass('requests', () => link.server.write(chunk)));
  link.server.on('data', (chunk: Buffer) => link.pass('responses', () => link.client.write(chunk)));
  link.passEnds();
};

/**
 * A TCP proxy that injects network faults between clients and a server on this machine. The proxy itself does not parse
 * the traffic. To read, hold back or change requests and responses, give it a connection handler (`Carrier`).
 */
export class FaultProxy implements Faults, AsyncDisposable {
  readonly host = HOST;
  /** The server to which new connections are forwarded. */
  target: ServerAddress;
  /** `performance.now()` when each connection was accepted. */
  readonly acceptedAtMs: number[] = [];
  delayMs = 0;
  silenced: readonly Direction[] = [];
  readonly #carry: Carrier;
  readonly #links = new Set<Link>();
  #server: Server;
  #port = 0;
  /** Reserves the port while the proxy refuses connections, so that no other program can take the port. */
  #heldPort: HeldPort | null = null;

  /**
   * Creates a proxy that does not listen yet. Use `FaultProxy.to` instead, unless you cannot await, as in another
   * class's constructor.
   */
  constructor(target: ServerAddress, carry: Carrier) {
    this.target = target;
    this.#carry = carry;
    this.#server = this.#createServer();
  }

  static to(target: ServerAddress, carry = passBytes): Promise<FaultProxy> {
    return new FaultProxy(target, carry).listen();
  }

  get port(): number {
    return this.#port;
  }

  get address(): string {
    return `${HOST}:${this.#port}`;
  }

  /** The number of open client connections. */
  get openCount(): number {
    return [...this.#links].filter(({ client }) => !client.destroyed).length;
  }

  async listen(): Promise<this> {
    await once(this.#server.listen(this.#port, HOST), 'listening');
    this.#port = (this.#server.address() as AddressInfo).port;
    return this;
  }

  /**
   * Stops forwarding bytes in `direction` until `heal` is called. Existing connections stay open, and new connections
   * are still accepted.
   */
  blackHole(direction: Direction | 'both' = 'both'): void {
    this.#silence(direction === 'both' ? ['requests', 'responses'] : [direction]);
  }

  /** Undoes `blackHole`. The bytes that were held back are delivered, as if TCP had retransmitted them. */
  heal(): void {
    this.#silence([]);
  }

  /** Resets all open connections, except those that are exempt from faults (`isSpared`). Clients may reconnect. */
  cut(): void {
    for (const link of this.#links) if (!link.isSpared) link.reset();
  }

  /** Resets the open connections and refuses new ones, as if nothing were listening on the proxy's port. */
  async refuse(): Promise<void> {
    this.cut();
    this.#heldPort = await HeldPort.of(this.#server);
    this.#server.close();
  }

  /** Undoes `refuse`, and listens on the same port again. */
  async accept(): Promise<void> {
    await this.#releasePort();
    this.#server = this.#createServer();
    await this.listen();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#heldPort !== null) return this.#releasePort();
    if (!this.#server.listening) return;
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const link of this.#links) link.reset();
    await closed;
  }

  #silence(directions: readonly Direction[]): void {
    this.silenced = directions;
    for (const { lanes } of this.#links) for (const lane of Object.values(lanes)) lane.flush();
  }

  async #releasePort(): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#heldPort?.release();
    this.#heldPort = null;
    await closed;
  }

  #createServer(): Server {
    const options = { allowHalfOpen: true, noDelay: true };
    return net.createServer(options, (client) => {
      this.acceptedAtMs.push(performance.now());
      const { host, port } = this.target;
      const link = new Link(client, net.connect({ host, port, ...options }), this);
      this.#links.add(link);
      for (const socket of [client, link.server])
        socket.on('close', () => link.isClosed && this.#links.delete(link));
      this.#carry(link);
      if (!this.#server.listening) link.reset(); // accepted just before the proxy stopped listening
    });
  }
}
