/** The ZooKeeper operations that the connector uses. Any other operation is named by its opcode. */
export type ZookeeperOp =
  | 'connect'
  | 'create'
  | 'delete'
  | 'exists'
  | 'getData'
  | 'setData'
  | 'getChildren'
  | 'multi'
  /** A transaction that deletes a node and creates it again. */
  | 'recreate'
  | 'ping'
  | 'setWatches'
  | 'closeSession'
  | 'event'
  | `op ${number}`;

export interface DecodedRequest {
  /** The request id; null in a connect request, which has none. */
  readonly xid: number | null;
  readonly op: ZookeeperOp;
  /** The node's path including the chroot, or null if the request has no path. For a transaction, its first path. */
  readonly path: string | null;
  /** The node data that the request writes; null if it writes none. */
  readonly data: string | null;
  /** Whether a read sets a watch. */
  readonly watch: boolean;
  readonly ephemeral: boolean;
}

export interface DecodedReply {
  readonly xid: number;
  /** 0 for success, else ZooKeeper's error code. */
  readonly error: number;
  readonly body: Buffer;
}

export interface DecodedEvent {
  readonly type: number;
  readonly path: string;
}

/** The error codes that specs check. */
export const NO_NODE = -101;
export const NODE_EXISTS = -110;
export const NOT_EMPTY = -111;

const EVENT_XID = -1;
const OPS: ReadonlyMap<number, ZookeeperOp> = new Map([
  [1, 'create'],
  [2, 'delete'],
  [3, 'exists'],
  [4, 'getData'],
  [5, 'setData'],
  [8, 'getChildren'],
  [11, 'ping'],
  [12, 'getChildren'],
  [14, 'multi'],
  [101, 'setWatches'],
  [-11, 'closeSession'],
]);

const NOTHING = { path: null, data: null, watch: false, ephemeral: false } as const;

/**
 * Decodes a request from a client. Do not use this for the first frame of a connection, which is a connect request and
 * has no header.
 */
export function decodeRequest(frame: Buffer): DecodedRequest {
  const cursor = new ByteCursor(frame);
  const xid = cursor.int32();
  const code = cursor.int32();
  const op = OPS.get(code) ?? (`op ${code}` as const);
  return { xid, op, ...NOTHING, ...bodyOf(op, cursor) };
}

export function connectRequest(): DecodedRequest {
  return { xid: null, op: 'connect', ...NOTHING };
}

/**
 * Decodes a response or watch event from the server. Use `sessionOf` instead for the first frame of a connection, which
 * is the connect response.
 */
export function decodeReply(frame: Buffer): DecodedReply {
  const cursor = new ByteCursor(frame);
  const xid = cursor.int32();
  cursor.skip(8); // zxid
  return { xid, error: cursor.int32(), body: cursor.rest() };
}

/** The id and password of a session. A client that knows them can take over the session. */
export interface SessionKey {
  /** The session id in ZooKeeper's notation, such as "0x15c0ffee". */
  readonly name: string;
  readonly id: Buffer;
  readonly password: Buffer;
}

/** Decodes a connect response, the server's first frame: protocol version, timeout, session id and password. */
export function sessionOf(frame: Buffer): SessionKey {
  const id = frame.subarray(8, 16);
  const length = frame.readInt32BE(16);
  return { name: `0x${id.readBigUInt64BE().toString(16)}`, id, password: frame.subarray(20, 20 + length) };
}

/** Decodes a watch event. Returns null if the frame is an ordinary response. */
export function eventOf({ xid, body }: DecodedReply): DecodedEvent | null {
  if (xid !== EVENT_XID) return null;
  const cursor = new ByteCursor(body);
  const type = cursor.int32();
  cursor.skip(4); // state of the connection
  return { type, path: cursor.text() ?? '' };
}

/** The data in a response to getData. */
export function dataOf({ error, body }: DecodedReply): string | null {
  return error === 0 ? new ByteCursor(body).text() : null;
}

function bodyOf(op: ZookeeperOp, cursor: ByteCursor): Partial<DecodedRequest> {
  switch (op) {
    case 'create': {
      const [path, data] = [cursor.text(), cursor.text()];
      for (let acls = cursor.int32(); acls > 0; acls -= 1) {
        cursor.skip(4); // permissions
        cursor.text(); // scheme
        cursor.text(); // id
      }
      return { path, data, ephemeral: (cursor.int32() & 1) === 1 };
    }
    case 'setData':
      return { path: cursor.text(), data: cursor.text() };
    case 'delete':
      return { path: cursor.text() };
    case 'exists':
    case 'getData':
    case 'getChildren':
      return { path: cursor.text(), watch: cursor.boolean() };
    case 'multi': {
      cursor.skip(9); // type, done, error of the first operation
      const path = cursor.text();
      cursor.skip(4); // version
      const second = OPS.get(cursor.int32());
      cursor.skip(5); // done, error
      return second === 'create' ? { ...bodyOf(second, cursor), op: 'recreate' } : { path };
    }
    default:
      return {};
  }
}

/** Reads jute, ZooKeeper's encoding: big-endian numbers, and text that starts with its length. */
class ByteCursor {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  skip(count: number): void {
    this.#at += count;
  }

  int32(): number {
    this.#at += 4;
    return this.#bytes.readInt32BE(this.#at - 4);
  }

  boolean(): boolean {
    this.#at += 1;
    return this.#bytes[this.#at - 1] === 1;
  }

  /** The content of a string or a buffer, as text; null if its length is -1. */
  text(): string | null {
    const length = this.int32();
    if (length < 0) return null;
    this.#at += length;
    return this.#bytes.toString('utf8', this.#at - length, this.#at);
  }

  rest(): Buffer {
    return this.#bytes.subarray(this.#at);
  }
}
