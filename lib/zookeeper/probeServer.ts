import { socketFrom, type SocketFactory } from '../common/socketFactory';
import type { TlsSettings } from '../security/connectionSecurity';
import { ResponseFrames } from './ResponseFrames';
import { checkConnectResponse } from './responseLayout';
import { openServerSocket, type ServerAddress } from './serverSocket';

/**
 * A request to continue a session that no server has ever opened: its length, version 0, nothing seen, no timeout,
 * session 1, a password of 16 zeros. Every server that serves clients rejects this by itself, without asking another
 * server or storing anything.
 */
const PROBE = Buffer.alloc(48);
PROBE.writeInt32BE(44, 0);
PROBE.writeBigInt64BE(1n, 20);
PROBE.writeInt32BE(16, 28);

/**
 * Returns the server with its address if it serves clients; null if it does not, or if the signal is aborted before it
 * has responded.
 */
export async function probeServer(
  server: ServerAddress,
  {
    tls,
    socketFactory,
  }: { readonly tls: TlsSettings | undefined; readonly socketFactory: SocketFactory | undefined },
  signal: AbortSignal,
): Promise<ServerAddress | null> {
  const given = socketFactory && (await socketFrom(socketFactory, server, signal).catch(() => null));
  if (given === null || signal.aborted) return null;
  return new Promise((resolve) => {
    const socket = openServerSocket(server, { tls, ...(given && { socket: given }) }, () =>
      socket.write(PROBE),
    );
    const frames = new ResponseFrames();
    const settle = (serving: ServerAddress | null): void => {
      signal.removeEventListener('abort', onAbort);
      socket.destroy();
      resolve(serving);
    };
    const onAbort = (): void => settle(null);
    signal.addEventListener('abort', onAbort);
    socket.on('data', (chunk) => {
      try {
        frames.push(chunk);
        const response = frames.next();
        if (response === null) return;
        checkConnectResponse(response);
        settle({ ...server, address: socket.remoteAddress });
      } catch {
        settle(null); // another program listens there
      }
    });
    socket.on('error', () => undefined).on('close', () => settle(null));
  });
}
