import type { Server } from '../common/HostAddresses';
import { socketFrom, type SocketFactory } from '../common/socketFactory';
import type { TlsSettings } from '../security/connectionSecurity';
import { ResponseFrames } from './ResponseFrames';
import { checkConnectResponse } from './responseLayout';
import { openServerSocket } from './serverSocket';

/**
 * The request with which the client probes whether a ZooKeeper server is available. It is a connect request that tries
 * to resume a session that has never existed. Its fields are the length, protocol version 0, last zxid 0, timeout 0,
 * session id 1, and a password of 16 zero bytes. Any available server rejects it locally, without contacting another
 * server or storing anything.
 */
const PROBE = Buffer.alloc(48);
PROBE.writeInt32BE(44, 0);
PROBE.writeBigInt64BE(1n, 20);
PROBE.writeInt32BE(16, 28);

/**
 * Resolves with true if a ZooKeeper server at this address is serving clients. Resolves with false if the connection
 * fails, or if `signal` is aborted before the server responds.
 */
export async function probeServer(
  server: Server,
  {
    tls,
    socketFactory,
  }: { readonly tls: TlsSettings | undefined; readonly socketFactory: SocketFactory | undefined },
  signal: AbortSignal,
): Promise<boolean> {
  const given = socketFactory && (await socketFrom(socketFactory, server, signal).catch(() => null));
  if (given === null || signal.aborted) return false;
  return new Promise((resolve) => {
    const socket = openServerSocket(server, { tls, ...(given && { socket: given }) }, () =>
      socket.write(PROBE),
    );
    const frames = new ResponseFrames();
    const settle = (isServing: boolean): void => {
      signal.removeEventListener('abort', onAbort);
      socket.destroy();
      resolve(isServing);
    };
    const onAbort = (): void => settle(false);
    signal.addEventListener('abort', onAbort);
    socket.on('data', (chunk) => {
      try {
        frames.push(chunk);
        const response = frames.next();
        if (response === null) return;
        checkConnectResponse(response);
        settle(true);
      } catch {
        settle(false); // The server on this port is not ZooKeeper.
      }
    });
    socket.on('error', () => undefined).on('close', () => settle(false));
  });
}
