import { once } from 'node:events';
import { Socket } from 'node:net';

import { errorText } from './errorText';
import type { HostAddresses } from './HostAddresses';

/**
 * Opens a connection to a broker or a ZooKeeper server, without TLS. `host` is the configured or advertised name, which
 * has not been looked up. `signal` is aborted if the attempt is given up.
 */
export type SocketFactory = (target: {
  readonly host: string;
  readonly port: number;
  readonly signal: AbortSignal;
}) => Socket | PromiseLike<Socket>;

/** How a client reaches its servers: through the user's factory if there is one, and otherwise by their addresses. */
export interface Network {
  readonly socketFactory?: SocketFactory | undefined;
  readonly addresses: HostAddresses;
}

/**
 * A connected socket from the user's factory. If the signal is aborted, the socket is destroyed, however late it comes.
 * The error has no code, so that a failure of the proxy gets no advice about the server's TLS.
 */
export async function socketFrom(
  factory: SocketFactory,
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Promise<Socket> {
  try {
    // Within a microtask, so that a socket that fails in the next tick already has its listener.
    const socket = await Promise.resolve({ host, port, signal }).then(factory);
    if (!(socket instanceof Socket)) throw new TypeError('it must return a net.Socket, or a promise of one');
    socket.on('error', () => undefined);
    if (signal.aborted) socket.destroy();
    signal.addEventListener('abort', () => socket.destroy(), { once: true });
    if (socket.connecting) await once(socket, 'connect', { signal });
    if (socket.destroyed) throw socket.errored ?? new Error('its socket is closed');
    socket.allowHalfOpen = false;
    // Proxy clients may leave it paused. Nothing is lost, because no server sends first.
    return socket.setNoDelay().resume();
  } catch (cause) {
    throw new Error(`socketFactory failed: ${errorText(cause)}`, { cause });
  }
}
