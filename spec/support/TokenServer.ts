import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TlsOptions } from 'node:tls';

export interface TokenRequest {
  /** The decoded `id:secret` from the Authorization header. */
  readonly credentials: string;
  readonly body: string;
  readonly userAgent: string | undefined;
}

/** Returns the status and body of the response, or undefined to leave the request unanswered. */
type Respond = (request: TokenRequest) => readonly [status: number, body: unknown] | undefined;

/** An OAuth token endpoint on loopback. */
export class TokenServer implements Disposable {
  static async start(respond: Respond, tls?: TlsOptions): Promise<TokenServer> {
    const server = new TokenServer(respond, tls);
    await once(server.#server.listen(0, '127.0.0.1'), 'listening');
    return server;
  }

  readonly requests: TokenRequest[] = [];
  /** The number of requests that the server has not answered and the client has not abandoned. */
  pending = 0;
  readonly #server: Server;
  readonly #scheme: string;

  private constructor(respond: Respond, tls: TlsOptions | undefined) {
    const listener: RequestListener = (message, response) => {
      this.pending++;
      response.on('close', () => this.pending--);
      const credentials = Buffer.from(message.headers.authorization?.slice(6) ?? '', 'base64').toString();
      text(message).then(
        (body) => {
          const request = { credentials, body, userAgent: message.headers['user-agent'] };
          this.requests.push(request);
          const [status, content] = respond(request) ?? [];
          if (status !== undefined)
            response.writeHead(status, { location: this.url }).end(JSON.stringify(content));
        },
        () => response.destroy(),
      );
    };
    this.#server = tls ? createTlsServer(tls, listener) : createServer(listener);
    this.#scheme = tls ? 'https' : 'http';
  }

  get url(): string {
    return `${this.#scheme}://127.0.0.1:${(this.#server.address() as AddressInfo).port}/token`;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

/** Returns the settings with which a Java client gets OAuth tokens from the token endpoint at `url` (KIP-768). */
export function tokenSettings(url: string, options: string): Record<string, string> {
  const classes = 'org.apache.kafka.common.security.oauthbearer';
  return {
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.oauthbearer.token.endpoint.url': url,
    'sasl.login.callback.handler.class': `${classes}.OAuthBearerLoginCallbackHandler`,
    'sasl.jaas.config': `${classes}.OAuthBearerLoginModule required ${options};`,
  };
}
