import { once } from 'node:events';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';

import { resetSocket } from './resetSocket';

/**
 * Keeps the port of a stopped server reserved. Before the server stops, a connection is made to it from this process
 * and left open. While that connection exists, the operating system does not give the port to a program that asks for
 * any free port. Clients that try to connect are refused, and a program can still bind the port by its number.
 */
export class HeldPort {
  readonly #ends: readonly Socket[];

  private constructor(ends: readonly Socket[]) {
    this.#ends = ends;
  }

  /**
   * Reserves the port of a server, which must still be listening. The server stops serving new clients, and any client
   * that connects during this call is reset.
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
