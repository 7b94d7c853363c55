import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** ZooKeeper's numbers for the requests of a client. */
export const OP = {
  connect: 0,
  create: 1,
  exists: 3,
  setData: 5,
  ping: 11,
  multi: 14,
  auth: 100,
  setWatches: 101,
  close: -11,
} as const;

export const NO_NODE = -101;
export const NO_AUTH = -102;
export const NODE_EXISTS = -110;

/** A request of a client. */
export interface SentFrame {
  readonly op: number;
  /** The path, for requests that start with one. */
  readonly path: string;
  /** The number of the connection, from 1. */
  readonly connection: number;
  readonly atMs: number;
}

/** A ZooKeeper server on a free port that records its requests. A spec decides the responses. */
export class FakeZookeeper implements AsyncDisposable {
  readonly frames: SentFrame[] = [];
  connectionCount = 0;
  timeoutMs = 1_000;
  /**
   * The id of the last transaction. Clients that have seen a later one are rejected, as by a server that lags behind.
   */
  zxid = 1n;
  /**
   * The reaction to a connect request: a response, none yet (see `letIn`), or the end of the connection, with or
   * without a response.
   */
  onConnect: (connection: number) => 'let in' | 'wait' | 'hang up' | 'let in and cut' = () => 'let in';
  /** The error code of the response to a request; 0 for success, null for no response. */
  respond: (frame: SentFrame) => number | null = () => 0;
  readonly #server: Server = createServer((socket) => this.#serve(socket));
  readonly #sockets = new Set<Socket>();

  static async start(): Promise<FakeZookeeper> {
    const zookeeper = new FakeZookeeper();
    await new Promise<void>((resolve) => zookeeper.#server.listen(0, '127.0.0.1', resolve));
    return zookeeper;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get openCount(): number {
    return this.#sockets.size;
  }

  /** The operations of one connection, in order, without pings. */
  sentOn(connection: number): number[] {
    const sent = this.frames.filter((frame) => frame.connection === connection && frame.op !== OP.ping);
    return sent.map(({ op }) => op);
  }

  pathsOf(op: number): string[] {
    return this.frames.filter((frame) => frame.op === op).map(({ path }) => path);
  }

  countOf(op: number): number {
    return this.frames.filter((frame) => frame.op === op).length;
  }

  /**
   * The number of connections, including all that were started before. They are accepted in order, so this opens one
   * more as the last.
   */
  async countAll(): Promise<number> {
    const last = connect((this.#server.address() as AddressInfo).port, '127.0.0.1');
    await once(last, 'connect');
    while (![...this.#sockets].some(({ remotePort }) => remotePort === last.localPort)) await nextTurn();
    last.destroy();
    return this.connectionCount;
  }

  /** Responds to the waiting connect requests. */
  letIn(): void {
    for (const socket of this.#sockets) socket.write(connectResponse(this.timeoutMs));
  }

  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.cut();
    await closed;
  }

  #serve(socket: Socket): void {
    this.connectionCount += 1;
    const connection = this.connectionCount;
    this.#sockets.add(socket);
    let rest = Buffer.alloc(0);
    let isFirst = true;
    socket.on('error', () => undefined);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('data', (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
        const bytes = rest.subarray(4, 4 + rest.readInt32BE());
        rest = rest.subarray(4 + bytes.length);
        if (isFirst) this.#welcome(socket, connection, bytes.readBigInt64BE(4));
        else this.#reply(socket, connection, bytes);
        isFirst = false;
      }
    });
  }

  #welcome(socket: Socket, connection: number, seenZxid: bigint): void {
    this.frames.push({ op: OP.connect, path: '', connection, atMs: performance.now() });
    const decision = seenZxid > this.zxid ? 'hang up' : this.onConnect(connection);
    if (decision === 'let in') socket.write(connectResponse(this.timeoutMs));
    if (decision === 'let in and cut') socket.end(connectResponse(this.timeoutMs));
    if (decision === 'hang up') socket.destroy();
  }

  #reply(socket: Socket, connection: number, bytes: Buffer): void {
    const [xid, op] = [bytes.readInt32BE(0), bytes.readInt32BE(4)];
    const path = op === OP.create || op === OP.exists ? textAt(bytes, 8) : '';
    const frame = { op, path, connection, atMs: performance.now() };
    this.frames.push(frame);
    const isUnderSpec = op === OP.create || op === OP.exists || op === OP.multi || op === OP.setWatches;
    const code = isUnderSpec ? this.respond(frame) : 0;
    if (code === null) return;
    socket.write(framed(Buffer.concat([ints(xid, 0, 1, code), code === 0 ? bodyOf(op, path) : NOTHING])));
    if (op === OP.close) socket.end();
  }
}

const NOTHING = Buffer.alloc(0);
/** The stat of a persistent node. */
const STAT = Buffer.alloc(68);
/** The result of a transaction: one successful check (13), then the end marker. */
const CHECKED = Buffer.concat([ints(13), Buffer.from([0]), ints(0, -1), Buffer.from([1]), ints(-1)]);

function bodyOf(op: number, path: string): Buffer {
  if (op === OP.exists || op === OP.setData) return STAT;
  if (op === OP.multi) return CHECKED;
  return op === OP.create ? framed(Buffer.from(path)) : NOTHING;
}

/** Version, timeout, session id, password. */
function connectResponse(timeoutMs: number): Buffer {
  return framed(Buffer.concat([ints(0, timeoutMs, 0, 0x5e55, 16), Buffer.alloc(16, 1)]));
}

function framed(body: Buffer): Buffer {
  return Buffer.concat([ints(body.length), body]);
}

function ints(...values: number[]): Buffer {
  const buffer = Buffer.alloc(4 * values.length);
  values.forEach((value, index) => buffer.writeInt32BE(value, 4 * index));
  return buffer;
}

function textAt(bytes: Buffer, at: number): string {
  return bytes.toString('utf8', at + 4, at + 4 + bytes.readInt32BE(at));
}
