import type { Socket } from 'node:net';

import { ConnectorError } from '../../common/errors';
import { errorText, isHangUp } from '../../common/errorText';
import { atAddress } from '../../common/HostAddresses';
import { ResponseTimer } from '../../common/ResponseTimer';
import type { BrokerSecurity } from '../../security/connectionSecurity';
import { tlsAdvice } from '../../security/tlsAdvice';
import { ByteWriter } from '../protocol/encoding/ByteWriter';
import { decodeResponse, encodeRequest, type KafkaRequest } from '../protocol/wire';
import type { BrokerSocket } from './brokerSocket';
import type { BrokerVersions } from './brokerVersions';
import { abortText } from './ConnectTimeout';
import { FrameReader, type ExpectedResponse } from './FrameReader';
import type { LoginConnection } from './logIn';

export interface BrokerRequestsOptions {
  /** The broker's `host:port`, for use in error messages. */
  readonly address: string;
  /** The IP address that the host name resolved to, for use in error messages. */
  readonly ipAddress?: string | undefined;
  readonly clientId: string;
  /** Default timeout of a request. */
  readonly timeoutMs: number;
  /** The connection is closed when it has been idle for this long. The limit applies only after `open` was called. */
  readonly maxIdleMs?: number | undefined;
  readonly security: BrokerSecurity;
  /** Called when the connection is lost or a response is malformed, before any request is rejected. */
  readonly onFailure: () => void;
}

export interface RequestOptions extends Pick<ExpectedResponse, 'allocate'> {
  /** The request fails and the connection is closed if no bytes arrive for this long. */
  readonly timeoutMs?: number;
  /**
   * Called when the timeout expires, to ask whether the broker is alive and is only delaying its response. If this
   * function resolves with true, the timeout restarts and the request keeps waiting.
   */
  readonly isHeldBack?: () => Promise<boolean>;
  /** Called whenever bytes have arrived, but the response is not complete yet. */
  readonly onProgress?: () => void;
  /**
   * Aborts the request. If the request was already sent, the connection is closed, because the unwanted response would
   * still arrive on it.
   */
  readonly signal?: AbortSignal;
}

/** A request that was sent and has no response yet. */
interface Pending extends ExpectedResponse {
  /**
   * Decodes the response and resolves the request's promise. Throws if the response is malformed. `isCut` is true if
   * `body` is only the beginning of a response that exceeds the size limit.
   */
  readonly respond: (body: Buffer, isCut: boolean) => void;
  /** Called when bytes have arrived on the connection. */
  readonly progress: () => void;
  readonly fail: (error: ConnectorError) => void;
}

/**
 * The maximum size of a response during version negotiation and authentication. The limit is small because at that
 * stage, the server may not be a Kafka broker at all. `BrokerRequests.open` raises the limit afterwards.
 */
const MAX_LOGIN_BYTES = 64 * 1024;
const MAX_CORRELATION_ID = 0x7fff_ffff;

/**
 * Requests and responses on one socket. Requests can be pipelined; responses arrive in the same order.
 *
 * The first error destroys the socket and rejects all pending requests. Socket event handlers never throw.
 */
export class BrokerRequests implements LoginConnection {
  readonly address: string;
  /** The request versions that the broker supports. While this is null, every request is sent in its lowest version. */
  versions: BrokerVersions | null = null;
  readonly #options: BrokerRequestsOptions;
  readonly #socket: Socket;
  /** Splits the incoming bytes into responses. */
  readonly #frames: FrameReader;
  /** The requests that are in flight, oldest first. */
  readonly #pending: Pending[] = [];
  /** Correlation id of the last request sent. */
  #correlationId = 0;
  /** Number of responses received. */
  #responses = 0;
  /** The current size limit for responses. It is low until `open` is called after authentication. */
  #maxFrameBytes = MAX_LOGIN_BYTES;
  /** True if the broker, rather than this client, has closed the connection. */
  #isHungUp = false;
  /** The error that closed the connection, or null while the connection is open. */
  #closedBy: ConnectorError | null = null;
  readonly #closing = new AbortController();
  /** Closes the connection when it has been idle for `maxIdleMs`. Every response restarts the timer. */
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param socket - an open connection from `openBrokerSocket` */
  constructor({ socket, readInto }: BrokerSocket, options: BrokerRequestsOptions) {
    this.address = options.address;
    this.#options = options;
    this.#socket = socket;
    this.#frames = new FrameReader(
      () => this.#pending[0],
      (body, isCut) => {
        // Remove the request from `#pending` only after decoding, so that it is rejected if its response is malformed.
        this.#pending[0]?.respond(body, isCut);
        this.#pending.shift();
        this.#responses += 1;
        this.#idleTimer?.refresh();
      },
    );
    socket.on('error', (error) => {
      this.#isHungUp = isHangUp(error);
      this.#lose(`${errorText(error)}${this.#isHungUp ? this.#hint() : ''}`, error);
    });
    socket.on('end', () => {
      this.#isHungUp = true;
      this.#lose(
        `the broker closed it${this.#frames.hasPartialFrame ? ' in the middle of a response' : this.#hint()}`,
      );
    });
    socket.on('close', () => this.#lose('it was closed'));
    readInto({
      room: () => this.#frames.room(),
      filled: (buffer, bytes) => this.#take(buffer, bytes),
    });
    // A socket that failed before these listeners were added emits no more events, so check its state here.
    if (socket.destroyed) this.#lose('it was closed', socket.errored ?? undefined);
  }

  /** Marks the end of authentication: raises the response size limit to `maxFrameBytes`, and starts the idle timer. */
  open(maxFrameBytes: number): void {
    this.#maxFrameBytes = maxFrameBytes;
    const { maxIdleMs } = this.#options;
    if (maxIdleMs === undefined || this.isClosed) return;
    // Close idle connections, because load balancers drop them silently. The next request on a dropped connection would
    // wait for its whole timeout.
    this.#idleTimer ??= setTimeout(() => {
      if (this.#pending.length === 0) this.#end(this.#unreachable('connections.max.idle.ms has passed'));
    }, maxIdleMs);
  }

  get ipAddress(): string | undefined {
    return this.#options.ipAddress;
  }

  get isClosed(): boolean {
    return this.#closedBy !== null;
  }

  get closeSignal(): AbortSignal {
    return this.#closing.signal;
  }

  get isHungUp(): boolean {
    return this.#isHungUp;
  }

  /**
   * Sends a request and resolves with its response. Rejects with BROKER_UNREACHABLE after a network error, a timeout or
   * an abort, or if the connection is closed. Rejects with BROKER_ERROR if the response is malformed, or if client and
   * broker have no common version of the request.
   */
  async request<T>(request: KafkaRequest<T>, options: RequestOptions = {}): Promise<T> {
    const version = this.#versionOf(request);
    return this.#send(`${request.api.name} v${version}`, options, () => {
      const id = this.#correlationId === MAX_CORRELATION_ID ? 0 : this.#correlationId + 1;
      const frame = this.#encode(request, version, id);
      this.#correlationId = id;
      return {
        id,
        frame,
        headBytes: request.headBytes ?? 0,
        read: (body, isCut) => decodeResponse(request, body, { version, broker: this.address, isCut }),
      };
    });
  }

  /**
   * Sends `request` as a fallback, in case the broker ignores the request that was sent just before. Both requests have
   * the same correlation id. Whichever response arrives first resolves the promise of the earlier request. If the
   * broker responds to both, the second response is treated as an error.
   */
  sendAlternative(request: KafkaRequest<unknown>): void {
    if (this.#closedBy === null)
      this.#socket.write(this.#encode(request, this.#versionOf(request), this.#correlationId));
  }

  /** Sends a raw SASL token, prefixed with its length, and resolves with the token in the response. */
  exchangeToken(token: Buffer, options: RequestOptions = {}): Promise<Buffer> {
    return this.#send('a SASL token', options, () => {
      return { id: null, frame: encodeToken(token), headBytes: 0, read: (body) => body };
    });
  }

  /** Sends a raw SASL token that gets no response. */
  sendToken(token: Buffer): void {
    if (this.#closedBy === null) this.#socket.write(encodeToken(token));
  }

  #versionOf(request: KafkaRequest<unknown>): number {
    return this.versions?.choose(request) ?? request.api.clientVersions.min;
  }

  #encode(request: KafkaRequest<unknown>, version: number, correlationId: number): Buffer {
    return encodeRequest(request, { version, correlationId, clientId: this.#options.clientId });
  }

  /**
   * Writes a request to the socket, and waits for its response with a timeout. `prepare` encodes the request, and may
   * throw. It is not called if the connection is closed.
   */
  #send<T>(
    name: string,
    { timeoutMs = this.#options.timeoutMs, isHeldBack, onProgress, signal, allocate }: RequestOptions,
    prepare: () => {
      id: number | null;
      frame: Buffer;
      headBytes: number;
      read: (body: Buffer, isCut: boolean) => T;
    },
  ): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      if (this.#closedBy !== null) {
        reject(this.#unreachable(`the connection is closed: ${this.#closedBy.message}`, this.#closedBy));
        return;
      }
      if (signal?.aborted) {
        reject(this.#unreachable(`${name} was aborted before it was sent`, signal.reason));
        return;
      }
      const { id, frame, headBytes, read } = prepare();
      let isSettled = false;
      const expire = async (): Promise<void> => {
        const isAlive = await isHeldBack?.();
        // Meanwhile, bytes may have arrived, or the request may have ended.
        if (isSettled || !timer.hasExpired) return;
        if (isAlive) timer.restart(timeoutMs);
        else this.#lose(`no response to ${name} within ${timeoutMs} ms`);
      };
      const timer = new ResponseTimer(timeoutMs, () => void expire());
      const onAbort = (): void => {
        const why = abortText(signal?.reason, `no response to ${name}`, `${name} was aborted`);
        this.#end(this.#unreachable(why, signal?.reason));
      };
      const settle = (): void => {
        isSettled = true;
        timer.clear();
        signal?.removeEventListener('abort', onAbort);
      };
      signal?.addEventListener('abort', onAbort);
      this.#pending.push({
        id,
        maxBytes: this.#maxFrameBytes,
        headBytes,
        allocate,
        respond: (body, isCut) => {
          const result = read(body, isCut);
          settle();
          resolve(result);
        },
        progress: () => {
          // The timeout counts from the last byte, so that a large response on a slow link can complete. SO_TIMEOUT in
          // the JVM works the same way.
          timer.restart(timeoutMs);
          onProgress?.();
        },
        fail: (error) => {
          settle();
          reject(error);
        },
      });
      this.#socket.write(frame);
    });
  }

  /** Closes the connection immediately, and rejects all pending requests. */
  close(): void {
    this.#end(this.#unreachable('connection closed'));
  }

  #take(buffer: Buffer, bytes: number): void {
    try {
      this.#frames.filled(buffer, bytes);
      for (const pending of this.#pending) pending.progress();
    } catch (error) {
      this.#options.onFailure();
      this.#end(ConnectorError.is(error) ? error : this.#refused(errorText(error), error));
    }
  }

  /** Closes the connection because of an error. */
  #lose(why: string, cause?: unknown): void {
    if (this.#closedBy !== null) return;
    this.#options.onFailure();
    const advice = this.#options.security.tls && tlsAdvice(cause);
    if (advice === undefined) this.#end(this.#unreachable(`the connection was lost: ${why}`, cause));
    else this.#end(this.#refused(`${why}: ${advice}`, cause));
  }

  /**
   * Returns advice to append to the error message if the broker closed the connection on one of the first requests,
   * which usually means that a security setting is wrong. Otherwise returns an empty string.
   */
  #hint(): string {
    const { tls, sasl } = this.#options.security;
    const always = '; if this happens every time,';
    if (this.#pending.length === 0) return '';
    // A connection that closes before the first response may mean a rejected client certificate. With TLS 1.3, the
    // client considers the handshake complete before the broker has checked that certificate.
    if (this.#responses === 0 && tls)
      return `${always} the broker rejects this client's certificate or requires one: check ssl.keystore.location`;
    if (this.#responses === 0)
      return `${always} this is not the port of a broker, or the listener requires TLS: check security.protocol`;
    // A connection that closes after exactly one response suggests a SASL listener. Such a listener responds to
    // ApiVersions without a login, but closes the connection on the next ordinary request.
    if (this.#responses === 1 && !sasl)
      return `${always} the listener requires SASL: check security.protocol`;
    return '';
  }

  #end(error: ConnectorError): void {
    if (this.#closedBy !== null) return;
    this.#closedBy = error;
    clearTimeout(this.#idleTimer);
    this.#frames.stop();
    this.#socket.destroy();
    for (const pending of this.#pending.splice(0)) pending.fail(error);
    this.#closing.abort(error);
  }

  #unreachable(why: string, cause?: unknown): ConnectorError {
    return this.#error('BROKER_UNREACHABLE', why, cause);
  }

  #refused(why: string, cause: unknown): ConnectorError {
    return this.#error('BROKER_ERROR', why, cause);
  }

  #error(code: 'BROKER_UNREACHABLE' | 'BROKER_ERROR', why: string, cause: unknown): ConnectorError {
    const broker = this.address;
    const text = `broker ${broker}${atAddress({ address: this.#options.ipAddress })}: ${why}`;
    return new ConnectorError(code, text, { broker, cause });
  }
}

function encodeToken(token: Buffer): Buffer {
  const writer = new ByteWriter();
  writer.bytes(token);
  return writer.toBuffer();
}
