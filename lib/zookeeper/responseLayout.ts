/*
 * This file validates the structure of ZooKeeper's responses before node-zookeeper-client parses them. That package
 * trusts every length field, so a wrong length would make it allocate gigabytes or loop forever.
 */

/** The opcodes of the requests whose responses have a body. */
const CREATE = 1;
const EXISTS = 3;
const GET_DATA = 4;
const SET_DATA = 5;
const GET_CHILDREN = 12;
const MULTI = 14;
/** The result type of a failed operation in the response to a transaction. */
const ERROR = -1;

const NOTIFICATION_XID = -1;
const PING_XID = -2;
const AUTHENTICATION_XID = -4;

const LENGTH_BYTES = 4;
const STAT_BYTES = 68;

/**
 * Validates the response to a connect request. Throws if it is malformed.
 *
 * @param frame - the response, including its length field
 * @returns the granted session timeout in milliseconds
 */
export function checkConnectResponse(frame: Buffer): number {
  const cursor = new FrameCursor(frame);
  cursor.int(); // Skip the protocol version.
  const timeoutMs = cursor.int();
  cursor.skip(8); // Skip the session id.
  cursor.bytes(); // Skip the session password.
  return timeoutMs;
}

/**
 * Validates a watch notification, or the response to any request other than connect. Throws if it is malformed.
 *
 * @param frame - the response, including its length field
 * @param kind - the opcode of the request that is being answered, or undefined if no request is pending
 * @returns the error code in the response
 */
export function checkResponse(frame: Buffer, kind: number | undefined): number {
  const cursor = new FrameCursor(frame);
  const { xid, error } = readHeader(cursor);
  if (xid === NOTIFICATION_XID) {
    cursor.skip(8); // Skip the event type and the session state.
    cursor.bytes(); // Skip the path.
  } else if (xid !== PING_XID && xid !== AUTHENTICATION_XID && error === 0) checkBody(cursor, kind);
  return error;
}

/**
 * Parses the response to a SASL token. Throws if it is malformed.
 *
 * @param frame - the response, including its length field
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
  cursor.skip(8); // Skip the transaction id (zxid).
  return { xid, error: cursor.int() };
}

function checkBody(cursor: FrameCursor, kind: number | undefined): void {
  switch (kind) {
    case CREATE:
      cursor.bytes(); // Skip the path.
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
      // A null list has a negative count, and is treated as empty.
      for (let child = 0; child < count; child += 1) cursor.bytes();
      cursor.skip(STAT_BYTES);
      break;
    }
    case MULTI:
      while (checkResult(cursor));
      break;
  }
}

/** Validates the result of one operation in a transaction. Returns false if it finds the end marker instead. */
function checkResult(cursor: FrameCursor): boolean {
  const kind = cursor.int();
  const isEnd = cursor.byte() !== 0;
  cursor.int(); // Skip the error code.
  if (isEnd) return false;
  if (kind === CREATE) cursor.bytes();
  else if (kind === SET_DATA) cursor.skip(STAT_BYTES);
  else if (kind === ERROR) cursor.int();
  return true;
}

/** Reads the fields of a response frame in order. Throws if a field extends beyond the end of the frame. */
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

  /** Skips a length-prefixed byte array or string. */
  bytes({ mayBeNull = false } = {}): void {
    this.skip(this.length({ mayBeNull }) ?? 0);
  }

  length({ mayBeNull = false } = {}): number | null {
    const length = this.int();
    if (length === -1 && mayBeNull) return null;
    if (length < 0) throw new Error(`a length of ${length} in a response`);
    return length;
  }

  /** Skips `sizeBytes` bytes, and returns the position at which they start. */
  skip(sizeBytes: number): number {
    const at = this.#at;
    this.#at += sizeBytes;
    if (this.#at > this.#frame.length) throw new Error('a response is shorter than its parts');
    return at;
  }
}
