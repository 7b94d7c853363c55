import { EventEmitter } from 'node:events';
import type { AddressInfo, ServerOpts, TcpNetConnectOpts } from 'node:net';

import { HOST } from '../../../support/cluster/clusterFiles';
import { SimulatedSocket, TRANSIT_MS } from './SimulatedSocket';
import type { SimulatedProcess, Simulation } from './Simulation';

const FIRST_PORT = 10_000;

/** An in-memory replacement for `net.connect` and `net.createServer`. */
export class SimulatedNetwork {
  /** The listening servers, by port. */
  readonly servers = new Map<number, SimulatedServer>();
  readonly #simulation: Simulation;
  #lastPort = FIRST_PORT;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
  }

  freePort(): number {
    return (this.#lastPort += 1);
  }

  createServer(options: ServerOpts, accept: (socket: SimulatedSocket) => void): SimulatedServer {
    return new SimulatedServer(this, this.#simulation.current, options).on('connection', accept);
  }

  connect(options: Pick<TcpNetConnectOpts, 'onread'> & { port: number | string }): SimulatedSocket {
    const [port, onread] = [Number(options.port), options.onread];
    const simulation = this.#simulation;
    const localPort = this.freePort();
    const client = new SimulatedSocket(simulation, simulation.current, {
      localPort,
      remotePort: port,
      onread,
    });
    client.connecting = true;
    const server = this.servers.get(port);
    if (server === undefined) {
      client.receive('ECONNREFUSED');
      return client;
    }
    const accepted = new SimulatedSocket(simulation, server.process, {
      ...server.options,
      localPort: port,
      remotePort: localPort,
    });
    [client.peer, accepted.peer] = [accepted, client];
    simulation.post(server.process, TRANSIT_MS, () => {
      if (server.listening) server.emit('connection', accepted);
      else accepted.resetAndDestroy();
    });
    simulation.post(simulation.current, TRANSIT_MS, () => {
      client.connecting = false;
      if (!client.destroyed) client.emit('connect');
    });
    return client;
  }
}

class SimulatedServer extends EventEmitter {
  readonly process: SimulatedProcess;
  readonly options: ServerOpts;
  readonly #network: SimulatedNetwork;
  #port = 0;

  constructor(network: SimulatedNetwork, process: SimulatedProcess, options: ServerOpts) {
    super();
    this.#network = network;
    this.process = process;
    this.options = options;
  }

  get listening(): boolean {
    return this.#network.servers.get(this.#port) === this;
  }

  listen(port: number): this {
    this.#port = port === 0 ? this.#network.freePort() : port;
    this.#network.servers.set(this.#port, this);
    setImmediate(() => this.emit('listening'));
    return this;
  }

  address(): AddressInfo {
    return { address: HOST, family: 'IPv4', port: this.#port };
  }

  close(): void {
    this.#network.servers.delete(this.#port);
    setImmediate(() => this.emit('close'));
  }
}
