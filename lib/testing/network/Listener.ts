import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';

import type { ClientConnection, Conversation } from './Conversation';
import type { EmbeddedNetwork } from './EmbeddedNetwork';
import { HeldPort } from './HeldPort';
import { resetSocket } from './resetSocket';
import { type ConnectionTraits, SocketConnection } from './SocketConnection';

export const HOST = '127.0.0.1';

/**
 * Listens for the clients of one embedded server on the loopback address. The port stays reserved while the server is
 * stopped, because otherwise another program could take it and receive requests that are meant for this server.
 */
export class Listener {
  readonly #network: EmbeddedNetwork;
  readonly #traits: ConnectionTraits;
  /** Creates the protocol handler for a new connection. */
  readonly #open: (connection: ClientConnection) => Conversation;
  readonly #connections = new Set<SocketConnection>();
  /** The TCP server, or null while the listener is stopped. */
  #server: Server | null = null;
  /** Resolves when the most recently started TCP server is listening. */
  #started: Promise<void> = Promise.resolve();
  /** Resolves when the previous TCP server has closed. */
  #stopped: Promise<void> = Promise.resolve();
  /** The reservation of the port while the server is stopped, and otherwise null. */
  #heldPort: HeldPort | null = null;
  #port: number;

  /** @param port - the port to listen on, or 0 for any free port */
  constructor(
    network: EmbeddedNetwork,
    traits: ConnectionTraits,
    open: (connection: ClientConnection) => Conversation,
    port = 0,
  ) {
    this.#network = network;
    this.#traits = traits;
    this.#open = open;
    this.#port = port;
  }

  /** The server's port. It is 0 before the first start, unless a port was passed to the constructor. */
  get port(): number {
    return this.#port;
  }

  /** True from the moment `start` is called until `stop` is called, even if the socket is not bound yet. */
  get isListening(): boolean {
    return this.#server !== null;
  }

  /**
   * Starts listening, and resolves when the port is bound. If the server is already listening or starting, no second
   * start is made.
   * @throws Error if the port is in use, or if the server is stopped during the start
   */
  start(): Promise<void> {
    if (this.#server === null) {
      const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
        this.#accept(server, socket);
      });
      this.#server = server;
      this.#started = this.#listen(server);
    }
    return this.#started;
  }

  /** Resets all connections and refuses new ones, but keeps the port reserved. */
  stop(): Promise<void> {
    return this.#end(true);
  }

  /** Stops the server and frees its port. */
  async close(): Promise<void> {
    await this.#end(false);
    this.#releasePort();
  }

  #end(keepsPort: boolean): Promise<void> {
    const server = this.#server;
    if (server === null) return this.#stopped;
    this.#server = null;
    this.#stopped = this.#close(server, this.#started, keepsPort);
    return this.#stopped;
  }

  #releasePort(): void {
    this.#heldPort?.release();
    this.#heldPort = null;
  }

  async #listen(server: Server): Promise<void> {
    await this.#stopped;
    try {
      if (this.#server === server) {
        this.#releasePort();
        await once(server.listen(this.#port, HOST), 'listening');
      }
    } catch (error) {
      if (this.#server === server) this.#server = null;
      throw error;
    }
    if (this.#server !== server) throw new Error('The server was stopped while it was starting');
    this.#port = (server.address() as AddressInfo).port;
  }

  async #close(server: Server, started: Promise<void>, keepsPort: boolean): Promise<void> {
    for (const connection of [...this.#connections]) connection.reset();
    // If the server is still starting, wait for the start to finish. If close() were called earlier, the server would
    // start listening anyway.
    if (!server.listening) await started.catch(() => undefined);
    if (!server.listening) return;
    // Reserving the port is best effort. If it fails, the port is simply free until the next start.
    if (keepsPort) this.#heldPort = await HeldPort.of(server).catch(() => null);
    const closed = once(server, 'close');
    server.close();
    // A server emits 'close' only when all its connections have ended. HeldPort reserves the port by keeping one
    // connection open, so the event would not come. Wait for the event only if there is no HeldPort.
    if (this.#heldPort === null) await closed;
  }

  #accept(server: Server, socket: Socket): void {
    if (this.#server !== server || this.#network.isRefused({ ...this.#traits, client: null })) {
      socket.on('error', () => undefined);
      resetSocket(socket);
      return;
    }
    const connection = new SocketConnection(socket, this.#network, this.#traits);
    const conversation = this.#open(connection);
    this.#connections.add(connection);
    connection.begin({
      received: (frame) => conversation.received(frame),
      closed: () => {
        this.#connections.delete(connection);
        conversation.closed();
      },
    });
  }
}
