import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';

import type { SocketFactory } from '../../../lib/common/socketFactory';
import { probeServer } from '../../../lib/zookeeper/probeServer';
import { connectResponse, framed } from './support/UnusualServer';

const RESPONSE = framed(connectResponse(0));

/** Probes a server that responds in this way. */
async function probe(
  respond: (socket: Socket, giveUp: AbortController) => unknown,
  socketFactory?: SocketFactory,
): ReturnType<typeof probeServer> {
  const giveUp = new AbortController();
  await using server = createServer((socket) =>
    socket.on('error', () => undefined).once('data', () => respond(socket, giveUp)),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  return await probeServer({ host: '127.0.0.1', port }, { tls: undefined, socketFactory }, giveUp.signal);
}

it('probeServer recognizes a server whose response arrives in pieces', async () => {
  const found = await probe((socket) =>
    socket.write(RESPONSE.subarray(0, 9), () => setTimeout(() => socket.write(RESPONSE.subarray(9)), 50)),
  );
  expect(found).toBe(true);
});

it.each<[string, Parameters<typeof probe>[0]]>([
  ['another program responds', (socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n')],
  ['the server hangs up', (socket) => socket.end()],
  ['the caller gives up', (_, giveUp) => giveUp.abort()],
])('probeServer returns false if %s', async (_, respond) => {
  expect(await probe(respond)).toBe(false);
});

it('probeServer does not connect directly if the socket factory fails', async () => {
  const failing: SocketFactory = () => Promise.reject(new Error('The proxy is down'));
  expect(await probe((socket) => socket.write(RESPONSE), failing)).toBe(false);
});
