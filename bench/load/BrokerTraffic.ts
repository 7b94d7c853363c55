import type { BrokerAddress } from '../../spec/support/cluster/clusterFiles';
import { advertising } from '../../spec/support/proxy/BrokerTaps';
import { FaultProxy, passBytes } from '../../spec/support/proxy/FaultProxy';
import type { Link } from '../../spec/support/proxy/Link';
import { KAFKA } from './plan';

const FETCH = 1;
const LENGTH_BYTES = 4;
const CLIENT_ID_AT = 10;

export interface ConnectionTraffic {
  readonly brokerId: number;
  clientId: string | null;
  /** The number of fetch requests that have been answered. */
  fetches: number;
  fetchBytes: number;
}

/** Counts connections and fetches with a proxy in front of each broker. */
export class BrokerTraffic implements AsyncDisposable {
  readonly #proxies: FaultProxy[] = [];
  readonly #connections: ConnectionTraffic[] = [];

  /**
   * Starts a proxy for the broker, and returns the settings that make the broker advertise the proxy's address. Meant
   * for a cluster's `brokerProperties` option.
   */
  readonly advertise = async (broker: BrokerAddress): Promise<Record<string, string>> => {
    const proxy = await FaultProxy.to(broker, (link) => this.#carry(link, broker.id));
    this.#proxies[broker.id - 1] = proxy;
    return advertising(KAFKA, proxy);
  };

  get bootstrap(): string {
    return this.#proxies[0]?.address ?? '';
  }

  /** Returns all connections that were opened with the client id `clientId` so far, including closed ones. */
  connectionsOf(clientId: string): ConnectionTraffic[] {
    return this.#connections.filter((connection) => connection.clientId === clientId);
  }

  totalOf(clientId: string, figure: 'fetches' | 'fetchBytes'): number {
    return this.connectionsOf(clientId).reduce((sum, connection) => sum + connection[figure], 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const proxy of this.#proxies) await proxy[Symbol.asyncDispose]();
  }

  #carry(link: Link, brokerId: number): void {
    const connection: ConnectionTraffic = { brokerId, clientId: null, fetches: 0, fetchBytes: 0 };
    /** The size in bytes of each fetch request that is still in flight, by correlation id. */
    const pending = new Map<number, number>();
    this.#connections.push(connection);
    passBytes(link);
    link.onFrames('requests', (frame) => {
      connection.clientId ??= frame.toString('utf8', CLIENT_ID_AT, CLIENT_ID_AT + frame.readInt16BE(8));
      if (frame.readInt16BE(0) === FETCH) pending.set(frame.readInt32BE(4), frame.length);
    });
    link.onFrames('responses', (frame) => {
      const requestBytes = pending.get(frame.readInt32BE(0));
      if (requestBytes === undefined) return;
      pending.delete(frame.readInt32BE(0));
      connection.fetches += 1;
      connection.fetchBytes += requestBytes + frame.length + 2 * LENGTH_BYTES;
    });
  }
}
