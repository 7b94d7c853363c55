import { resetSocket } from '../../../lib/testing/network/resetSocket';
import type { Carrier } from './FaultProxy';

/** When a connection ends: after this many bytes of the server's responses, or this long after it was accepted. */
export type Flap = { readonly afterBytes: number } | { readonly afterMs: number };

/** Soon ends every connection. `next` is called for each. */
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
      // A reset would overtake bytes that were written and have not been read.
      client.write(part, () => left === 0 && client.destroy());
    });
    link.passEnds();
    if (left === 0) resetSocket(client);
    if (!('afterMs' in flap)) return;
    const timer = setTimeout(() => resetSocket(client), flap.afterMs);
    client.on('close', () => clearTimeout(timer));
  };
}
