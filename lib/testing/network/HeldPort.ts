import { once } from 'node:events';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';

import { resetSocket } from './resetSocket';

/**
 * Keeps the port of a stopped server reserved. Just before the server stops, this class connects to it and leaves the
 * connection open. The operating system then regards the port as in use, and does not pick it when a program asks for
 * any free port. A program can still bind the port explicitly, by its number. Clients that try to connect are refused.
 */
export class HeldPort {
  readonly #ends: readonly Socket[];

  private constructor(ends: readonly Socket[]) {
    this.#ends = ends;
  }

  /**
   * Reserves the port of a server. The server must still be listening. From this call on, the server no longer serves
   * new clients. If a client connects during the call, its connection is reset.
   */
  static async of(server: Server): Promise<HeldPort> {
    const { port, address } = server.address() as AddressInfo;
    const accepted: Socket[] = [];
    server.removeAllListeners('connection').on('connection', (socket: Socket) => {
      socket.on('error', () => undefined);
      accepted.push(socket);
    });
    const own = connect(port, address).on('error', () => undefined);
    await once(own, 'connect');
    const isOther = (socket: Socket): boolean => socket.remotePort !== own.localPort;
    while (accepted.every(isOther)) await once(server, 'connection');
    accepted.filter(isOther).forEach(resetSocket);
    return new HeldPort([own, ...accepted.filter((socket) => !isOther(socket))]);
  }

  release(): void {
    this.#ends.forEach(resetSocket);
  }
}
