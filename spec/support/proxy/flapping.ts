import { resetSocket } from '../../../lib/testing/network/resetSocket';
import type { Carrier } from './FaultProxy';

/**
 * When to cut a proxied connection: after the server has sent `afterBytes` bytes on it, or `afterMs` milliseconds after
 * it was accepted.
 */
export type Flap = { readonly afterBytes: number } | { readonly afterMs: number };

/**
 * Returns a connection handler for `FaultProxy` that cuts every connection. The handler calls `next` for each new
 * connection to decide when to cut it.
 */
export function flapping(next: () => Flap): Carrier {
  return (link) => {
    const { client, server } = link;
    const flap = next();
    let left = 'afterBytes' in flap ? flap.afterBytes : Infinity;
    client.on('data', (chunk: Buffer) => server.write(chunk));
    server.on('data', (chunk: Buffer) => {
      if (client.destroyed) return;
      const part = chunk.subarray(0, left);
      left -= part.length;
      // Close instead of resetting, because a reset would discard bytes that the client has not read yet.
      client.write(part, () => left === 0 && client.destroy());
    });
    link.passEnds();
    if (left === 0) resetSocket(client);
    if (!('afterMs' in flap)) return;
    const timer = setTimeout(() => resetSocket(client), flap.afterMs);
    client.on('close', () => clearTimeout(timer));
  };
}
