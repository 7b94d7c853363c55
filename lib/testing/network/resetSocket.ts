import type { Socket } from 'node:net';

/**
 * Resets a connection immediately. A socket that is still connecting or already shutting down is destroyed instead. If
 * Node tried to reset a socket that is shutting down, the socket would stay open and keep the process from exiting.
 */
export function resetSocket(socket: Socket): void {
  if (socket.destroyed) return;
  if (socket.connecting || socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}
