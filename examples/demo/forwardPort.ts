import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';

import type { EmbeddedServerAddress } from '../../lib/testing';

export interface ForwardedPort extends Disposable {
  /** Where clients connect, as "host:port". */
  readonly address: string;
}

/**
 * Makes an embedded server reachable on a port of our choice, because `EmbeddedCluster.start` always picks free ports.
 * Disposing of the result frees the port. Open connections end when the embedded server stops.
 */
export async function forwardPort(port: number, target: EmbeddedServerAddress): Promise<ForwardedPort> {
  const server = createServer({ noDelay: true }, (client) => {
    // An error closes both sockets, which is all that the client and the server need to know.
    pipeline(client, connect({ ...target, noDelay: true }), client, () => undefined);
  });
  await once(server.listen(port, target.host), 'listening');
  return {
    address: `${target.host}:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]: () => void server.close(),
  };
}
