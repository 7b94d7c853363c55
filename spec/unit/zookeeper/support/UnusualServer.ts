import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** ZooKeeper's numbers for the requests in this spec. */
export const TYPE = { exists: 3, read: 4, write: 5, ping: 11, multi: 14, close: -11 } as const;
const PING_XID = -2;
const WATCH_XID = -1;
export const NO_NODE = -101;
export const SESSION_EXPIRED = -112;
export const SESSION_MOVED = -118;
export const THROTTLED = -127;

/** An error code, the body of a successful response, or null for no response. */
type Response = number | Buffer | null;

interface Request {
  readonly type: number;
  readonly atMs: number;
  readonly socket: Socket;
}

/** A minimal ZooKeeper server that can send responses which real ones send rarely. */
export class UnusualServer {
  timeoutMs = 1_000;
  connectionCount = 0;
  /** If set, each new connection is ended at once, with this method. */
  hangUp: 'destroy' | 'resetAndDestroy' | undefined;
  connectResponse = (): Buffer => connectResponse(this.timeoutMs);
  readonly requests: Request[] = [];
  /** Decides the response to everything except pings and the end of the session. */
  respond: (request: Request) => Response = ({ type }) => (type === TYPE.multi ? CHECKED : stat());
  readonly #server: Server = createServer((socket) =>
    this.hangUp ? socket[this.hangUp]() : this.#serve(socket),
  );
  readonly #sockets = new Set<Socket>();
  #port = 0;

  async listen(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    this.#port = (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  async stop(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.cut();
    await closed;
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  of(type: number): Request[] {
    return this.requests.filter((request) => request.type === type);
  }

  #serve(socket: Socket): void {
    this.connectionCount += 1;
    this.#sockets.add(socket);
    let rest = Buffer.alloc(0);
    let isNew = true;
    socket.on('error', () => undefined);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('data', (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
        const frame = rest.subarray(4, 4 + rest.readInt32BE());
        rest = rest.subarray(4 + frame.length);
        if (isNew) socket.write(framed(this.connectResponse()));
        else this.#reply(socket, frame);
        isNew = false;
      }
    });
  }

  #reply(socket: Socket, frame: Buffer): void {
    const [xid, type] = [frame.readInt32BE(0), frame.readInt32BE(4)];
    if (xid === PING_XID) {
      socket.write(responseFrame(xid, 0));
    } else if (type === TYPE.close) {
      socket.end(responseFrame(xid, 0));
    } else {
      const request = { type, atMs: performance.now(), socket };
      this.requests.push(request);
      const response = this.respond(request);
      if (response !== null) socket.write(responseFrame(xid, response));
    }
  }
}

export function framed(body: Buffer): Buffer {
  const size = Buffer.alloc(4);
  size.writeInt32BE(body.length);
  return Buffer.concat([size, body]);
}

export function ints(...values: number[]): Buffer {
  const buffer = Buffer.alloc(4 * values.length);
  values.forEach((value, index) => buffer.writeInt32BE(value, 4 * index));
  return buffer;
}

export function connectResponse(timeoutMs: number): Buffer {
  return Buffer.concat([ints(0, timeoutMs, 0, 0x5e55, 16), Buffer.alloc(16, 1)]);
}

/** xid, an 8-byte transaction id, error code, body. */
export function responseFrame(xid: number, response: number | Buffer): Buffer {
  const [code, body] = typeof response === 'number' ? [response, Buffer.alloc(0)] : [0, response];
  return framed(Buffer.concat([ints(xid, 0, 1, code), body]));
}

/** The stat of a persistent node. */
export function stat(): Buffer {
  return Buffer.alloc(68);
}

/** The result of a transaction: one successful check (13), then the end marker. */
export const CHECKED = Buffer.concat([ints(13), Buffer.from([0]), ints(0, -1), Buffer.from([1]), ints(-1)]);

/** Event type, connection state, path. */
export function watchEvent(type: number, path: string): Buffer {
  return responseFrame(WATCH_XID, Buffer.concat([ints(type, 3, path.length), Buffer.from(path)]));
}
