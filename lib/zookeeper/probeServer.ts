import type { Server } from '../common/HostAddresses';
import { socketFrom, type SocketFactory } from '../common/socketFactory';
import type { TlsSettings } from '../security/connectionSecurity';
import { ResponseFrames } from './ResponseFrames';
import { checkConnectResponse } from './responseLayout';
import { openServerSocket } from './serverSocket';

/**
 * A request to continue a session that no server has ever opened: its length, version 0, nothing seen, no timeout,
 * session 1, a password of 16 zeros. Every server that serves clients rejects this by itself, without asking another
 * server or storing anything.
 */
const PROBE = Buffer.alloc(48);
PROBE.writeInt32BE(44, 0);
PROBE.writeBigInt64BE(1n, 20);
PROBE.writeInt32BE(16, 28);

/** Whether the server serves clients at this address. False if the signal is aborted before it has responded. */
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
        settle(false); // another program listens there
      }
    });
    socket.on('error', () => undefined).on('close', () => settle(false));
  });
}
