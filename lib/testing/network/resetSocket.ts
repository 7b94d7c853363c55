import type { Socket } from 'node:net';

/**
 * Resets a connection immediately. If the socket is still connecting or is already shutting down, it is destroyed
 * without a reset. This avoids a problem in Node: resetting a socket during its shutdown leaves the socket open, which
 * keeps the process from exiting.
 */
export function resetSocket(socket: Socket): void {
  if (socket.destroyed) return;
  if (socket.connecting || socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}
