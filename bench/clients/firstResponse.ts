import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

/**
 * A socket that has read this many bytes must be receiving Kafka messages, because the responses before the first fetch
 * (metadata, group join and so on) add up to fewer bytes.
 */
const FETCHED_BYTES = 256 * 1024;

/** Calls `listener` once per socket of this process, when Kafka messages begin to arrive on that socket. */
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
