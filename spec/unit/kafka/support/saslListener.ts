import type { Socket } from 'node:net';

import { array, bytes, int16, int64, string } from './bytes';
import {
  API_VERSIONS,
  apiVersionsBody,
  frame,
  MODERN,
  type Handler,
  type ReceivedRequest,
} from './FakeBroker';
import { ScramServer } from './ScramServer';

export const SASL_HANDSHAKE = 17;
export const SASL_AUTHENTICATE = 36;

const UNSUPPORTED_MECHANISM = 33;
const AUTHENTICATION_FAILED = 58;

/** The broker's side of one login: the response to a token, or null if it rejects the token. */
export type SaslServer = (token: Buffer) => Buffer | null;

export interface SaslListenerOptions {
  /** The supported mechanisms, each with the broker's side of a login. */
  readonly mechanisms: Readonly<Record<string, () => SaslServer>>;
  /** 0: SaslHandshake v0 and bare tokens; 1: SaslHandshake v1 and SaslAuthenticate. */
  readonly version: 0 | 1;
  /** How many tokens a login takes. */
  readonly tokens: number;
  /** How long a login is said to be valid. Default: without a limit. */
  readonly lifetimeMs?: number | bigint;
  /** The error text of SaslAuthenticate. */
  readonly refusal?: string | null;
  /**
   * Called for each request of the login, counted from 1 (ApiVersions). It may return a function that acts
   * instead of the normal response.
   */
  readonly instead?: (count: number) => ((socket: Socket) => void) | undefined;
  /** Receives all requests after the login. */
  readonly handler: Handler;
}

export const CREDENTIALS = { username: 'alice, =1', password: 'rosebud=1,ü' } as const;

export function plainServer(): SaslServer {
  const { username, password } = CREDENTIALS;
  const expected = Buffer.concat([`\0${username}`, `\0${password}`].map((text) => Buffer.from(text)));
  return (token) => (token.equals(expected) ? Buffer.alloc(0) : null);
}

export function scramServer(hash: 'sha256' | 'sha512', iterations = 4096): SaslServer {
  const server = new ScramServer({ hash, ...CREDENTIALS, iterations });
  return (token) => {
    const response = server.next(token);
    return response === null ? null : Buffer.from(response);
  };
}

/** All mechanisms of this package, with the number of tokens of each. */
export const MECHANISMS = {
  PLAIN: { start: plainServer, tokens: 1 },
  'SCRAM-SHA-256': { start: () => scramServer('sha256'), tokens: 2 },
  'SCRAM-SHA-512': { start: () => scramServer('sha512'), tokens: 2 },
} as const;

/** A listener that requires a login. Before the login it responds only to ApiVersions, like Kafka. */
export function saslListener(options: SaslListenerOptions): Handler {
  const connections = new WeakMap<Socket, SaslConnection>();
  return (request) => {
    const { socket } = request;
    const connection = connections.get(socket) ?? new SaslConnection(options);
    connections.set(socket, connection);
    connection.handle(request);
  };
}

class SaslConnection {
  readonly #options: SaslListenerOptions;
  /** Requests and tokens so far. */
  #count = 0;
  #server: SaslServer | null = null;
  /** Accepted tokens so far. */
  #tokens = 0;

  constructor(options: SaslListenerOptions) {
    this.#options = options;
  }

  handle(request: ReceivedRequest): void {
    if (request.apiKey === SASL_HANDSHAKE) this.#tokens = 0;
    if (this.#tokens === this.#options.tokens) {
      this.#options.handler(request);
      return;
    }
    if (!this.#respondsNext(request.socket)) return;
    const response = this.#respond(request);
    if (response === null) request.socket.end();
    else request.socket.write(frame(request.correlationId, response));
  }

  #respond(request: ReceivedRequest): Buffer | null {
    const { mechanisms, version } = this.#options;
    const { apiKey, apiVersion, body } = request;
    if (apiKey === API_VERSIONS) {
      const authenticate = version === 1 ? [[SASL_AUTHENTICATE, 0, 1] as const] : [];
      return apiVersionsBody([...MODERN, [SASL_HANDSHAKE, 0, version], ...authenticate]);
    }
    if (apiKey === SASL_HANDSHAKE && apiVersion === version) {
      const start = mechanisms[body.toString('utf8', 2)];
      const names = array(Object.keys(mechanisms).map((name) => [string(name)]));
      if (start === undefined) return Buffer.concat([int16(UNSUPPORTED_MECHANISM), names]);
      this.#server = start();
      if (version === 0) request.takeTokens((token) => this.#takeBare(token, request));
      return Buffer.concat([int16(0), names]);
    }
    if (apiKey !== SASL_AUTHENTICATE || version !== 1 || apiVersion !== 1 || !this.#server) return null;
    const token = this.#next(body.subarray(4));
    if (token !== null)
      return Buffer.concat([int16(0), string(null), bytes(token), int64(this.#options.lifetimeMs ?? 0)]);
    const { refusal = 'Authentication failed' } = this.#options;
    return Buffer.concat([int16(AUTHENTICATION_FAILED), string(refusal), bytes(Buffer.alloc(0)), int64(0)]);
  }

  #takeBare(token: Buffer, { socket, takeTokens }: ReceivedRequest): void {
    if (!this.#respondsNext(socket)) return;
    const response = this.#next(token);
    if (this.#tokens === this.#options.tokens) takeTokens(null);
    if (response === null) socket.end();
    else socket.write(bytes(response));
  }

  #respondsNext(socket: Socket): boolean {
    this.#count += 1;
    const act = this.#options.instead?.(this.#count);
    act?.(socket);
    return act === undefined;
  }

  #next(token: Buffer): Buffer | null {
    const response = this.#server?.(token) ?? null;
    if (response !== null) this.#tokens += 1;
    return response;
  }
}
