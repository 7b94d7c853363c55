import net, { type Socket } from 'node:net';
import { connect as connectWithTls } from 'node:tls';

import type { AddressAttempts } from '../common/hosts';
import { tlsOptions, type TlsSettings } from '../security/connectionSecurity';
import type { ZooKeeperServer } from './connectString';

export interface ServerAddress extends ZooKeeperServer {
  /** The address where it was last reached. A host may have several. */
  readonly address?: string | undefined;
}

/** How to reach a server: by its addresses, or through a connected socket from the user's factory. */
export type ServerRoute = AddressAttempts & { readonly socket?: Socket };

/**
 * Every connection to ZooKeeper starts here, so that none can miss TLS.
 *
 * @param onReady - called when data may be sent: with TLS, after the server's certificate has been verified
 */
export function openServerSocket(
  { host, port, address = host }: ServerAddress,
  { tls, ...route }: ServerRoute & { readonly tls: TlsSettings | undefined },
  onReady: () => void,
): Socket {
  const target = { host: address, port, ...route };
  // The certificate must match the host name, even if its address is already known.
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
