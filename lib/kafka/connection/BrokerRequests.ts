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
  /** `host:port`, for messages. */
  readonly address: string;
  /** The address that a look-up of the host has returned, for messages. */
  readonly ipAddress?: string | undefined;
  readonly clientId: string;
  /** Default timeout of a request. */
  readonly timeoutMs: number;
  /** After `open`, the connection closes when no request has been pending for this long. */
  readonly maxIdleMs?: number | undefined;
  readonly security: BrokerSecurity;
  /** Called when the connection is lost or a response is malformed, before any request is rejected. */
  readonly onFailure: () => void;
}

export interface RequestOptions extends Pick<ExpectedResponse, 'allocate'> {
  /** The connection is closed when no byte has arrived for this long. */
  readonly timeoutMs?: number;
  /** Called at that moment. If it returns true, the broker is known to be alive, and the timeout starts again. */
  readonly isHeldBack?: () => Promise<boolean>;
  /** Aborting a request that was already sent closes the connection, because its response will still arrive. */
  readonly signal?: AbortSignal;
}

/** A request that was sent and has no response yet. */
interface Pending extends ExpectedResponse {
  /** Decodes the response, or the start of one that is too long, and resolves. Throws if it is malformed. */
  readonly respond: (body: Buffer, isCut: boolean) => void;
  readonly fail: (error: ConnectorError) => void;
}

/** The longest response accepted before `open`, since the server has not been verified yet. */
const MAX_LOGIN_BYTES = 64 * 1024;
const MAX_CORRELATION_ID = 0x7fff_ffff;

/**
 * Requests and responses on one socket. Requests can be pipelined; responses arrive in the same order.
 *
 * The first error destroys the socket and rejects all pending requests. Socket event handlers never throw.
 */
export class BrokerRequests implements LoginConnection {
  readonly address: string;
  /** Until they are known, requests are sent in their lowest version. */
  versions: BrokerVersions | null = null;
  readonly #options: BrokerRequestsOptions;
  readonly #socket: Socket;
  /** Splits the incoming bytes into responses. */
  readonly #frames: FrameReader;
  /** Requests without a response, oldest first. */
  readonly #pending: Pending[] = [];
  /** Correlation id of the last request sent. */
  #correlationId = 0;
  /** Number of responses received. */
  #responses = 0;
  /** Number of bytes received. */
  #receivedBytes = 0;
  /** The longest response accepted at the moment. */
  #maxFrameBytes = MAX_LOGIN_BYTES;
  /** The broker has closed the connection. */
  #isHungUp = false;
  /** Why the connection was closed; null while it is open. */
  #closedBy: ConnectorError | null = null;
  readonly #closing = new AbortController();
  /** Starts again with each response. */
  #idleTimer: NodeJS.Timeout | undefined;

  /** @param socket - from `openBrokerSocket` */
  constructor({ socket, readInto }: BrokerSocket, options: BrokerRequestsOptions) {
    this.address = options.address;
    this.#options = options;
    this.#socket = socket;
    this.#frames = new FrameReader(
      () => this.#pending[0],
      (body, isCut) => {
        // It stays pending until its response is decoded, so that a malformed response rejects it.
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
        `the broker closed it${this.#frames.inside ? ' in the middle of a response' : this.#hint()}`,
      );
    });
    socket.on('close', () => this.#lose('it was closed'));
    readInto({
      room: () => this.#frames.room(),
      filled: (buffer, bytes) => this.#take(buffer, bytes),
    });
    // If the socket failed before these listeners were added, it emits nothing more.
    if (socket.destroyed) this.#lose('it was closed', socket.errored ?? undefined);
  }

  /** Accepts longer responses from now on, because authentication has succeeded. */
  open(maxFrameBytes: number): void {
    this.#maxFrameBytes = maxFrameBytes;
    const { maxIdleMs } = this.#options;
    if (maxIdleMs === undefined || this.isClosed) return;
    // Load balancers forget idle connections without closing them, so the next request would wait for its whole timeout.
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

  /** Rejects with BROKER_UNREACHABLE (network, timeout, abort, closed) or BROKER_ERROR (no common version, a malformed response). */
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

  /** Sends a request with the correlation id of the last one, which gets the first response. A second one is an error. */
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

  /** `prepare` is called only while the connection is open. It may throw if the request cannot be encoded. */
  #send<T>(
    name: string,
    { timeoutMs = this.#options.timeoutMs, isHeldBack, signal, allocate }: RequestOptions,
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
      let seenBytes = 0;
      let timer: ResponseTimer | undefined;
      let isSettled = false;
      const expire = async (): Promise<void> => {
        // A long response on a slow link is fine as long as bytes keep arriving (like SO_TIMEOUT in the JVM).
        const isAlive = this.#receivedBytes !== seenBytes || (await isHeldBack?.());
        if (isSettled) return;
        if (isAlive) startTimer();
        else this.#lose(`no response to ${name} within ${timeoutMs} ms`);
      };
      const startTimer = (): void => {
        seenBytes = this.#receivedBytes;
        timer = new ResponseTimer(timeoutMs, () => void expire());
      };
      startTimer();
      const onAbort = (): void => {
        const why = abortText(signal?.reason, `no response to ${name}`, `${name} was aborted`);
        this.#end(this.#unreachable(why, signal?.reason));
      };
      const settle = (): void => {
        isSettled = true;
        timer?.clear();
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
        fail: (error) => {
          settle();
          reject(error);
        },
      });
      this.#socket.write(frame);
    });
  }

  /** Closes immediately and rejects all pending requests. */
  close(): void {
    this.#end(this.#unreachable('connection closed'));
  }

  #take(buffer: Buffer, bytes: number): void {
    this.#receivedBytes += bytes;
    try {
      this.#frames.filled(buffer, bytes);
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

  /** Suggests why a broker closes the connection on the first requests. */
  #hint(): string {
    const { tls, sasl } = this.#options.security;
    const always = '; if this happens every time,';
    if (this.#pending.length === 0) return '';
    // With TLS 1.3 the client is connected before the broker has seen its certificate.
    if (this.#responses === 0 && tls)
      return `${always} the broker rejects this client's certificate or requires one: check ssl.keystore.location`;
    if (this.#responses === 0)
      return `${always} this is not the port of a broker, or the listener requires TLS: check security.protocol`;
    // A listener with SASL responds only to ApiVersions before authentication.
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
