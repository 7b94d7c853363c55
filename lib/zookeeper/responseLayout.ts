/*
 * The layouts of ZooKeeper's responses, as far as node-zookeeper-client reads them. The package trusts every length: a
 * wrong one makes it allocate gigabytes, or loop forever.
 */

/** Types of requests whose responses have a body. */
const CREATE = 1;
const EXISTS = 3;
const GET_DATA = 4;
const SET_DATA = 5;
const GET_CHILDREN = 12;
const MULTI = 14;
/** A failed part of a transaction, in its response. */
const ERROR = -1;

const NOTIFICATION_XID = -1;
const PING_XID = -2;
const AUTHENTICATION_XID = -4;

const LENGTH_BYTES = 4;
const STAT_BYTES = 68;

/**
 * Checks the response to a connect request. Throws if its layout is wrong.
 *
 * @param frame - including its length field
 * @returns the granted session timeout
 */
export function checkConnectResponse(frame: Buffer): number {
  const cursor = new FrameCursor(frame);
  cursor.int(); // version of the protocol
  const timeoutMs = cursor.int();
  cursor.skip(8); // session id
  cursor.bytes(); // password
  return timeoutMs;
}

/**
 * Checks any other response, or a notification. Throws if its layout is wrong.
 *
 * @param frame - including its length field
 * @param kind - the type of the request that this response belongs to; undefined if there is none
 * @returns its error code
 */
export function checkResponse(frame: Buffer, kind: number | undefined): number {
  const cursor = new FrameCursor(frame);
  const { xid, error } = readHeader(cursor);
  if (xid === NOTIFICATION_XID) {
    cursor.skip(8); // event type, session state
    cursor.bytes(); // path
  } else if (xid !== PING_XID && xid !== AUTHENTICATION_XID && error === 0) checkBody(cursor, kind);
  return error;
}

/**
 * Reads the response to a SASL token. Throws if its layout is wrong.
 *
 * @param frame - including its length field
 */
export function readSaslResponse(frame: Buffer): Header & { readonly token: Buffer | null } {
  const cursor = new FrameCursor(frame);
  const header = readHeader(cursor);
  const length = header.error === 0 ? cursor.length({ mayBeNull: true }) : null;
  if (length === null) return { ...header, token: null };
  const start = cursor.skip(length);
  return { ...header, token: frame.subarray(start, start + length) };
}

interface Header {
  readonly xid: number;
  readonly error: number;
}

function readHeader(cursor: FrameCursor): Header {
  const xid = cursor.int();
  cursor.skip(8); // transaction id
  return { xid, error: cursor.int() };
}

function checkBody(cursor: FrameCursor, kind: number | undefined): void {
  switch (kind) {
    case CREATE:
      cursor.bytes(); // path
      break;
    case EXISTS:
    case SET_DATA:
      cursor.skip(STAT_BYTES);
      break;
    case GET_DATA:
      cursor.bytes({ mayBeNull: true });
      cursor.skip(STAT_BYTES);
      break;
    case GET_CHILDREN: {
      const count = cursor.int();
      // A null list counts as empty.
      for (let child = 0; child < count; child += 1) cursor.bytes();
      cursor.skip(STAT_BYTES);
      break;
    }
    case MULTI:
      while (checkResult(cursor));
      break;
  }
}

/** Reads one result of a transaction. Returns false for the marker after the last one. */
function checkResult(cursor: FrameCursor): boolean {
  const kind = cursor.int();
  const isEnd = cursor.byte() !== 0;
  cursor.int(); // error code
  if (isEnd) return false;
  if (kind === CREATE) cursor.bytes();
  else if (kind === SET_DATA) cursor.skip(STAT_BYTES);
  else if (kind === ERROR) cursor.int();
  return true;
}

/** Reads through a frame. Throws if it ends too early. */
class FrameCursor {
  readonly #frame: Buffer;
  #at = LENGTH_BYTES;

  constructor(frame: Buffer) {
    this.#frame = frame;
  }

  int(): number {
    return this.#frame.readInt32BE(this.skip(4));
  }

  byte(): number {
    return this.#frame.readInt8(this.skip(1));
  }

  /** Bytes or a string, with their length before them. */
  bytes({ mayBeNull = false } = {}): void {
    this.skip(this.length({ mayBeNull }) ?? 0);
  }

  length({ mayBeNull = false } = {}): number | null {
    const length = this.int();
    if (length === -1 && mayBeNull) return null;
    if (length < 0) throw new Error(`a length of ${length} in a response`);
    return length;
  }

  /** Returns the position before the skipped bytes. */
  skip(sizeBytes: number): number {
    const at = this.#at;
    this.#at += sizeBytes;
    if (this.#at > this.#frame.length) throw new Error('a response is shorter than its parts');
    return at;
  }
}
