import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

import type { SocketFactory } from '../../../lib';

const VERSION = 5;
const NO_LOGIN = 0;
const CONNECT_BY_NAME = [VERSION, 1, 0, 3];
const SUCCEEDED = 0;
const HOST_UNREACHABLE = 4;

const reply = (status: number): Buffer => Buffer.from([VERSION, status, 0, 1, 0, 0, 0, 0, 0, 0]);

/**
 * A minimal SOCKS 5 proxy that does no DNS lookups. It assumes that each short SOCKS message arrives in one chunk,
 * which is safe because all its connections use the loopback interface.
 */
export class SocksProxy implements Disposable {
  /**
   * Maps each `host:port` that a client may request to the loopback port that the proxy connects to instead. The proxy
   * reports any other address as unreachable.
   */
  readonly routes = new Map<string, number>();
  /** Each `host:port` that clients have asked the proxy to connect to. */
  readonly asked = new Set<string>();
  /** The sockets that `socketFactory` has opened. */
  readonly opened: Socket[] = [];
  readonly #clients = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => {
    this.#clients.add(client);
    client.on('error', () => undefined).on('close', () => this.#clients.delete(client));
    client.once('data', () => {
      client.once('data', (request) => this.#forward(client, request));
      client.write(Buffer.from([VERSION, NO_LOGIN]));
    });
  });

  static async start(): Promise<SocksProxy> {
    const proxy = new SocksProxy();
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  readonly socketFactory: SocketFactory = async ({ host, port, signal }) => {
    const socket = connect({ host: '127.0.0.1', port: (this.#server.address() as AddressInfo).port, signal });
    this.opened.push(socket);
    const request = [...CONNECT_BY_NAME, host.length, ...Buffer.from(host), port >> 8, port & 0xff];
    for (const message of [[VERSION, 1, NO_LOGIN], request]) {
      socket.write(Buffer.from(message));
      const [response] = (await once(socket, 'data')) as [Buffer];
      if (response[1] !== SUCCEEDED) throw new Error(`the proxy cannot reach ${host}`);
    }
    // Pause the socket to imitate the npm package `socks`, which returns its sockets paused.
    return socket.pause();
  };

  dropAll(): void {
    for (const client of this.#clients) client.resetAndDestroy();
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const client of this.#clients) client.destroy();
  }

  #forward(client: Socket, request: Buffer): void {
    const host = request.subarray(CONNECT_BY_NAME.length + 1, -2).toString();
    const target = `${host}:${request.readUInt16BE(request.length - 2)}`;
    this.asked.add(target);
    const port = this.routes.get(target);
    if (port === undefined) {
      client.end(reply(HOST_UNREACHABLE));
      return;
    }
    const server = connect({ host: '127.0.0.1', port, noDelay: true }).on('error', () => client.destroy());
    client.on('close', () => server.destroy()).write(reply(SUCCEEDED));
    client.pipe(server).pipe(client);
  }
}
