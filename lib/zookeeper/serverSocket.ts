import net, { type Socket } from 'node:net';
import { connect as connectWithTls } from 'node:tls';

import type { Server } from '../common/HostAddresses';
import { tlsOptions, type TlsSettings } from '../security/connectionSecurity';

interface ServerSocketOptions {
  readonly tls: TlsSettings | undefined;
  /** A connected socket from the user's factory. */
  readonly socket?: Socket;
}

/**
 * Every connection to ZooKeeper starts here, so that none can miss TLS.
 *
 * @param onReady - called when data may be sent: with TLS, after the server's certificate has been verified
 */
export function openServerSocket(
  { host, port, address = host }: Server,
  { tls, ...route }: ServerSocketOptions,
  onReady: () => void,
): Socket {
  const target = { host: address, port, ...route };
  // The certificate must match the name, not the address.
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
