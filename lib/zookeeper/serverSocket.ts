import net, { type Socket } from 'node:net';
import { connect as connectWithTls } from 'node:tls';

import type { Server } from '../common/HostAddresses';
import { tlsOptions, type TlsSettings } from '../security/connectionSecurity';

interface ServerSocketOptions {
  readonly tls: TlsSettings | undefined;
  /** An already connected socket from the application's socket factory, to use instead of opening a new socket. */
  readonly socket?: Socket;
}

/**
 * Opens a socket to a ZooKeeper server. All connections to ZooKeeper use this function, so that none can bypass TLS.
 *
 * @param onReady - called when data may be sent. With TLS, that is after the server's certificate has been verified.
 */
export function openServerSocket(
  { host, port, address = host }: Server,
  { tls, ...route }: ServerSocketOptions,
  onReady: () => void,
): Socket {
  const target = { host: address, port, ...route };
  // Connect to the IP address, but verify the certificate against the host name.
  const socket = tls
    ? connectWithTls({ ...tlsOptions(host, tls), ...target })
    : (route.socket ?? net.connect(target));
  tls?.contexts.watch(socket);
  const ready = (): void => {
    if (!socket.destroyed) onReady();
  };
  if (socket === route.socket) queueMicrotask(ready);
  else socket.once(tls ? 'secureConnect' : 'connect', ready);
  return socket.setNoDelay();
}
