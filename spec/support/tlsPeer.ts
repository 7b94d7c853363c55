import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer, type TlsOptions } from 'node:tls';
import { resolveConfig } from '../../lib/config/resolveConfig';

export interface Handshake {
  /** The common name in the client's certificate, or "nobody" if the certificate was missing or not trusted. */
  readonly client: string;
  readonly version: string | null;
  readonly cipher: string;
}

/**
 * Starts a local TLS server that requests a client certificate, and connects to it with the TLS configuration that a
 * connector would derive from `settings`.
 */
export async function handshakeWith(options: TlsOptions, settings: object): Promise<Handshake> {
  const required = { 'group.id': 'g', 'zookeeper.connect': 'localhost', 'security.protocol': 'SSL' };
  const secureContext = resolveConfig({ ...required, ...settings }).security.tls?.contexts.current();
  if (!secureContext) throw new Error('The settings have no TLS');
  const server = createServer({ ...options, requestCert: true, rejectUnauthorized: false }, (socket) => {
    const name = socket.authorized ? String(socket.getPeerCertificate().subject.CN) : 'nobody';
    socket.on('error', () => undefined).end(name);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    const socket = connect({ port, host: '127.0.0.1', servername: 'localhost', secureContext });
    let client = '';
    socket.setEncoding('utf8').on('data', (text: string) => (client += text));
    await once(socket, 'secureConnect');
    const [version, cipher] = [socket.getProtocol(), socket.getCipher().name];
    await once(socket, 'close');
    return { client, version, cipher };
  } finally {
    server.close();
  }
}
