import { EventEmitter } from 'node:events';
import type { OnReadOpts } from 'node:net';

import { HOST } from '../../../support/cluster/clusterFiles';
import type { Handle, SimulatedProcess, Simulation } from './Simulation';

export const TRANSIT_MS = 0.05;

type Packet = Buffer | 'FIN' | 'ECONNRESET' | 'ECONNREFUSED';

export interface SocketOptions {
  readonly localPort: number;
  readonly remotePort: number;
  readonly allowHalfOpen?: boolean | undefined;
  readonly onread?: OnReadOpts | undefined;
}

/** One end of an in-memory TCP connection. Implements only the parts of `net.Socket` that this project uses. */
export class SimulatedSocket extends EventEmitter implements Handle {
  readonly description = 'an open socket';
  readonly remoteAddress = HOST;
  readonly localPort: number;
  readonly remotePort: number;
  connecting = false;
  destroyed = false;
  writableEnded = false;
  errored: Error | null = null;
  peer: SimulatedSocket | undefined;
  readonly #simulation: Simulation;
  readonly #process: SimulatedProcess;
  readonly #options: SocketOptions;
  readonly #unread: Packet[] = [];
  #isPaused = false;
  #hasPeerEnded = false;
  /**
   * The buffer that `onread` has provided for the next read. As in Node, a new buffer is requested right after each
   * read.
   */
  #room: Uint8Array | undefined;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(simulation: Simulation, process: SimulatedProcess, options: SocketOptions) {
    super();
    this.#simulation = simulation;
    this.#process = process;
    this.#options = options;
    this.localPort = options.localPort;
    this.remotePort = options.remotePort;
    this.#room = options.onread && roomOf(options.onread);
    process.handles.add(this);
  }

  get writable(): boolean {
    return !this.destroyed && !this.writableEnded;
  }

  write(bytes: Uint8Array): boolean {
    if (!this.writable) return false;
    this.#idleTimer?.refresh();
    if (this.peer?.destroyed === true) this.receive('ECONNRESET');
    else this.peer?.receive(Buffer.from(bytes));
    return true;
  }

  end(): this {
    if (this.writable) this.peer?.receive('FIN');
    this.writableEnded = true;
    return this.#hasPeerEnded ? this.destroy() : this;
  }

  destroy(error?: Error): this {
    if (this.destroyed) return this;
    if (this.writable) this.peer?.receive('FIN');
    this.destroyed = true;
    this.errored = error ?? null;
    clearTimeout(this.#idleTimer);
    this.#process.handles.delete(this);
    if (error) process.nextTick(() => this.emit('error', error));
    this.#simulation.post(this.#process, 0, () => this.emit('close', error !== undefined));
    // Unlink the two ends once both are closed, because a real socket does not keep its peer in memory.
    if (this.peer?.destroyed === true) this.peer = this.peer.peer = undefined;
    return this;
  }

  resetAndDestroy(): this {
    this.peer?.receive('ECONNRESET');
    return this.destroy();
  }

  close(): void {
    this.destroy();
  }

  isPaused(): boolean {
    return this.#isPaused;
  }

  pause(): this {
    this.#isPaused = true;
    return this;
  }

  resume(): this {
    this.#isPaused = false;
    this.#simulation.post(this.#process, 0, () => this.#read());
    return this;
  }

  setTimeout(ms: number, callback?: () => void): this {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = ms > 0 && !this.destroyed ? setTimeout(() => this.emit('timeout'), ms) : undefined;
    return callback ? this.once('timeout', callback) : this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  receive(packet: Packet): void {
    this.#simulation.post(this.#process, TRANSIT_MS, () => {
      this.#unread.push(packet);
      this.#read();
    });
  }

  #read(): void {
    while (!this.destroyed && (!this.#isPaused || this.connecting)) {
      const packet = this.#unread.shift();
      if (packet === undefined) return;
      if (packet === 'FIN') this.#peerHasEnded();
      else if (typeof packet === 'string') this.destroy(Object.assign(new Error(packet), { code: packet }));
      else this.#deliver(packet);
    }
  }

  #peerHasEnded(): void {
    this.#hasPeerEnded = true;
    this.emit('end');
    if (this.writableEnded || this.#options.allowHalfOpen !== true) this.destroy();
  }

  #deliver(bytes: Buffer): void {
    this.#idleTimer?.refresh();
    const { onread } = this.#options;
    if (onread === undefined || this.#room === undefined) {
      this.emit('data', bytes);
      return;
    }
    const size = bytes.copy(this.#room);
    if (size < bytes.length) this.#unread.unshift(bytes.subarray(size));
    if (!onread.callback(size, this.#room)) this.pause();
    this.#room = roomOf(onread);
  }
}

function roomOf({ buffer }: OnReadOpts): Uint8Array {
  return typeof buffer === 'function' ? buffer() : buffer;
}
