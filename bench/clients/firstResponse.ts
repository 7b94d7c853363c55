import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

/**
 * Once a socket has read this many bytes, it must be receiving messages, because all the responses that precede the
 * first fetch add up to fewer bytes.
 */
const FETCHED_BYTES = 256 * 1024;

/** Calls the listener for each socket of this process on which messages begin to arrive. */
export function onFirstResponse(listener: () => void): void {
  subscribe('net.client.socket', (message) => {
    const { socket } = message as { socket: Socket };
    const check = (): void => {
      if (socket.bytesRead < FETCHED_BYTES) return;
      socket.off('data', check);
      listener();
    };
    // Unlike `on`, `prependListener` does not switch the socket to flowing mode.
    socket.prependListener('data', check);
  });
}
