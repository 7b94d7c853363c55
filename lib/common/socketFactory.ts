import { once } from 'node:events';
import { Socket } from 'node:net';

import { errorText, shortened } from './errorText';
import type { HostAddresses } from './HostAddresses';

/**
 * A function that opens a plain TCP connection to a broker or a ZooKeeper server, for example through a proxy. The
 * connector adds TLS itself if it is configured. `host` is the configured or advertised name, not a resolved address.
 * `signal` is aborted if the connector abandons the attempt. A socket that you return after that is destroyed.
 */
export type SocketFactory = (target: {
  readonly host: string;
  readonly port: number;
  readonly signal: AbortSignal;
}) => Socket | PromiseLike<Socket>;

/**
 * How a client connects to servers: through the application's socket factory if there is one, and otherwise directly to
 * the IP addresses that `addresses` resolves.
 */
export interface Network {
  readonly socketFactory?: SocketFactory | undefined;
  readonly addresses: HostAddresses;
}

/**
 * Calls the application's socket factory, and resolves with the socket once it is connected. If the signal is aborted,
 * the socket is destroyed, even if the factory returns the socket after the abort.
 *
 * Any error is wrapped in a new Error that has no `code`. Otherwise the caller could mistake a TLS error from a proxy
 * for a TLS problem of the server itself.
 */
export async function socketFrom(
  factory: SocketFactory,
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Promise<Socket> {
  try {
    // A new socket may emit an error from `process.nextTick`, and our 'error' listener must be in place by then. The
    // `await` delays adding the listener by a microtask. So call the factory from a microtask too: Node then finishes
    // all microtasks, including the one that adds the listener, before it runs the tick.
    const socket = await Promise.resolve({ host, port, signal }).then(factory);
    if (!(socket instanceof Socket)) throw new TypeError('it must return a net.Socket, or a promise of one');
    socket.on('error', () => undefined);
    if (signal.aborted) socket.destroy();
    signal.addEventListener('abort', () => socket.destroy(), { once: true });
    if (socket.connecting) await once(socket, 'connect', { signal });
    if (socket.destroyed) throw socket.errored ?? new Error('its socket is closed');
    socket.allowHalfOpen = false;
    // Resume the socket, because a proxy client may have left it paused. It has no 'data' listener yet, but no data can
    // be lost, because Kafka and ZooKeeper servers send nothing before the client does.
    return socket.setNoDelay().resume();
  } catch (cause) {
    throw new Error(`socketFactory failed: ${shortened(errorText(cause))}`, { cause });
  }
}
