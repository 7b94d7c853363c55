import type { Socket } from 'node:net';

import { resetSocket } from '../../../lib/testing/network/resetSocket';
import { FrameSplitter } from './frames';
import { Lane } from './Lane';

export type Direction = 'requests' | 'responses';

/** The network faults that a proxy is currently injecting. */
export interface Faults {
  /** Latency added in each direction. */
  readonly delayMs: number;
  readonly silenced: readonly Direction[];
}

/** A client's connection to the proxy, and the proxy's connection to the server. */
export class Link {
  readonly client: Socket;
  readonly server: Socket;
  /** If set, the client receives neither further bytes nor the end of the connection. */
  isMuted = false;
  /** If set, the faults of the proxy do not affect this connection. */
  isSpared = false;
  /**
   * Set this function to black-hole only this connection: traffic in `direction` is held back while it returns true.
   * Faults that are set on the whole proxy still apply when it returns false.
   */
  isSilent: (direction: Direction) => boolean = () => false;
  readonly lanes = { requests: this.#newLane('requests'), responses: this.#newLane('responses') };
  readonly #faults: Faults;

  constructor(client: Socket, server: Socket, faults: Faults) {
    this.client = client;
    this.server = server;
    this.#faults = faults;
    for (const socket of [client, server]) socket.on('error', () => undefined); // 'close' follows
  }

  get isClosed(): boolean {
    return this.client.destroyed && this.server.destroyed;
  }

  /** Calls `listener` with each complete Kafka or ZooKeeper frame sent in `direction`, without its length prefix. */
  onFrames(direction: Direction, listener: (frame: Buffer) => void): void {
    const splitter = new FrameSplitter();
    const from = direction === 'requests' ? this.client : this.server;
    from.on('data', (chunk: Buffer) => splitter.push(chunk).forEach((frame) => listener(frame)));
  }

  /**
   * Schedules `arrive`, a callback that forwards data in `direction`, to run after the proxy's added latency. While
   * traffic in that direction is blocked, the callback waits. Callbacks for the same direction run in order.
   */
  pass(direction: Direction, arrive: () => void): void {
    this.lanes[direction].send(this.isSpared ? 0 : this.#faults.delayMs, arrive);
  }

  /** Forwards the close of either socket to the other one. */
  passEnds(): void {
    for (const [direction, from, to] of [
      ['requests', this.client, this.server],
      ['responses', this.server, this.client],
    ] as const) {
      from.on('end', () => this.pass(direction, () => to.end()));
      from.on('close', () => this.pass(direction, () => to.destroy()));
    }
  }

  reset(): void {
    for (const lane of Object.values(this.lanes)) lane.clear();
    resetSocket(this.client);
    resetSocket(this.server);
  }

  #newLane(direction: Direction): Lane {
    return new Lane(
      () =>
        (direction === 'responses' && this.isMuted) ||
        (!this.isSpared && this.#faults.silenced.includes(direction)) ||
        this.isSilent(direction),
    );
  }
}
