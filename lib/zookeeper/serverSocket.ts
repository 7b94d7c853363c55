import net, { type Socket } from 'node:net';
import { connect as connectWithTls } from 'node:tls';

import type { AddressAttempts } from '../common/hosts';
import { tlsOptions, type TlsSettings } from '../security/connectionSecurity';
import type { ZooKeeperServer } from './connectString';

export interface ServerAddress extends ZooKeeperServer {
  /** The address where it was last reached. A host may have several. */
  readonly address?: string | undefined;
}

/**
 * Every connection to ZooKeeper starts here, so that none can miss TLS.
 *
 * @param onReady - called when data may be sent: with TLS, after the server's certificate has been verified
 */
export function openServerSocket(
  { host, port, address = host }: ServerAddress,
  { tls, ...attempts }: AddressAttempts & { readonly tls: TlsSettings | undefined },
  onReady: () => void,
): Socket {
  const target = { host: address, port, ...attempts };
  // The certificate must match the host name, even if its address is already known.
  const socket = tls ? connectWithTls({ ...tlsOptions(host, tls), ...target }) : net.connect(target);
  tls?.contexts.watch(socket);
  return socket.setNoDelay().once(tls ? 'secureConnect' : 'connect', () => {
    if (!socket.destroyed) onReady();
  });
}
