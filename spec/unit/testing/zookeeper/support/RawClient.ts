import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

import { FrameSplitter, withLength } from '../../../../support/proxy/frames';
import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../../../../support/waitFor';
import { pack, type Field } from './pack';
import { Unpacker } from './Unpacker';

const EVENT_XID = -1;
const EVENT_NAMES = ['none', 'created', 'deleted', 'changed', 'children'];

export interface Response {
  readonly xid: number;
  readonly zxid: bigint;
  readonly error: number;
  readonly body: Unpacker;
}

export interface ConnectOptions {
  readonly timeoutMs?: number;
  readonly sessionId?: bigint;
  readonly password?: Buffer;
  readonly lastZxid?: bigint;
  /** False for old clients, which do not know read-only servers. */
  readonly knowsReadOnly?: boolean;
}

/** The server's response to a new connection. */
export interface ConnectResponse {
  readonly timeoutMs: number;
  readonly sessionId: bigint;
  readonly password: Buffer;
  /** Null if the response does not include it. */
  readonly isReadOnly: boolean | null;
}

/** A connection that sends only what the spec asks for, and records what it receives, in order. */
export class RawClient implements AsyncDisposable {
  /** Such as "response 3" and "created /a". */
  readonly timeline: string[] = [];
  readonly #socket: Socket;
  readonly #splitter = new FrameSplitter();
  readonly #waiting = new Map<number, (response: Response) => void>();
  readonly #closed: Promise<unknown>;
  #firstResponse: Buffer | null = null;
  #xid = 0;
  #isClosed = false;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#closed = new Promise((resolve) => socket.once('close', resolve));
    void this.#closed.then(() => (this.#isClosed = true));
    socket.on('error', () => undefined);
    socket.on('data', (chunk: Buffer) =>
      this.#splitter.push(chunk).forEach((frame) => this.#received(frame)),
    );
  }

  /** Opens a connection without a session. */
  static async connect(
    server: { readonly host: string; readonly port: number } | undefined,
  ): Promise<RawClient> {
    if (server === undefined) throw new Error('there is no such server');
    const socket = connect({ ...server, noDelay: true });
    await once(socket, 'connect');
    return new RawClient(socket);
  }

  /** Opens a connection with a session. */
  static async open(
    server: { readonly host: string; readonly port: number } | undefined,
    options: ConnectOptions = {},
  ): Promise<{ readonly client: RawClient; readonly connected: ConnectResponse }> {
    const client = await RawClient.connect(server);
    return { client, connected: await client.introduce(options) };
  }

  /** Processes a frame of the server. The first one is about the session. */
  get isIntroduced(): boolean {
    return this.#firstResponse !== null;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  async introduce(options: ConnectOptions = {}): Promise<ConnectResponse> {
    const { timeoutMs = 10_000, sessionId = 0n, password = Buffer.alloc(16), lastZxid = 0n } = options;
    const request = pack(0, lastZxid, timeoutMs, sessionId, password);
    this.sendFrame(options.knowsReadOnly === false ? request : Buffer.concat([request, pack(false)]));
    const frame = await waitFor(() => this.#firstResponse, {
      description: 'the first response',
      intervalMs: 1,
    });
    const response = new Unpacker(frame);
    response.int();
    return {
      timeoutMs: response.int(),
      sessionId: response.long(),
      password: response.buffer() ?? Buffer.alloc(0),
      isReadOnly: response.rest.length === 0 ? null : response.bool(),
    };
  }

  request(op: number, ...fields: readonly Field[]): Promise<Response> {
    this.#xid += 1;
    return this.requestWithXid(this.#xid, op, ...fields);
  }

  /** Sends a request without waiting for the response. */
  send(op: number, ...fields: readonly Field[]): void {
    this.#xid += 1;
    this.sendFrame(pack(this.#xid, op, ...fields));
  }

  /** Sends a request with any xid. */
  requestWithXid(xid: number, op: number, ...fields: readonly Field[]): Promise<Response> {
    const response = new Promise<Response>((resolve) => this.#waiting.set(xid, resolve));
    this.sendFrame(pack(xid, op, ...fields));
    return withDeadline(response, WAIT_LIMIT_MS, `the response to ${xid}, op ${op}`);
  }

  sendFrame(frame: Buffer): void {
    this.sendBytes(withLength(frame));
  }

  sendBytes(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  /** Stops reading from the connection. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** Resolves when the server has ended the connection. */
  async ended(): Promise<void> {
    await withDeadline(this.#closed, WAIT_LIMIT_MS, 'the end of the connection');
  }

  /** Ends the connection, but not the session. */
  async disconnect(): Promise<void> {
    this.#socket.destroy();
    await this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disconnect();
  }

  #received(frame: Buffer): void {
    if (this.#firstResponse === null) {
      this.#firstResponse = frame;
      return;
    }
    const body = new Unpacker(frame);
    const [xid, zxid, error] = [body.int(), body.long(), body.int()];
    if (xid === EVENT_XID) {
      const [type, state, path] = [body.int(), body.int(), body.text()];
      if (zxid !== -1n || error !== 0 || state !== 3) throw new Error(`no event: ${frame.toString('hex')}`);
      this.timeline.push(`${EVENT_NAMES[type] ?? type} ${path ?? ''}`);
      return;
    }
    this.timeline.push(`response ${xid}`);
    this.#waiting.get(xid)?.({ xid, zxid, error, body });
    this.#waiting.delete(xid);
  }
}
