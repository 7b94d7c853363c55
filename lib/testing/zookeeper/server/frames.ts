import type { JuteReader } from '../protocol/JuteReader';
import { JuteWriter } from '../protocol/JuteWriter';
import type { Session } from '../sessions/Session';
import { passwordOf } from '../sessions/SessionIds';
import { EVENT, type EventType } from '../watches/WatchTable';

const PROTOCOL_VERSION = 0;
const NO_PASSWORD = Buffer.alloc(16);

/** The handshake that a client sends as the first frame of a connection. */
export interface ConnectRequest {
  /** The highest zxid that the client has seen. */
  readonly lastZxidSeen: bigint;
  readonly timeoutMs: number;
  /** The id of the session to resume, or 0n to open a new session. */
  readonly sessionId: bigint;
  readonly password: Buffer | null;
  /** True if the request has the trailing `readOnly` flag. Old clients, which predate read-only servers, omit it. */
  readonly knowsReadOnly: boolean;
}

export function readConnectRequest(request: JuteReader): ConnectRequest {
  request.int32(); // skip the protocol version, which is always 0
  return {
    lastZxidSeen: request.int64(),
    timeoutMs: request.int32(),
    sessionId: request.int64(),
    password: request.bytesOrNull(),
    knowsReadOnly: !request.isAtEnd,
  };
}

/**
 * Encodes the response to a client's handshake.
 * @param session - the client's session, or null if it has expired or the password was wrong
 */
export function connectResponse(session: Session | null, knowsReadOnly: boolean): Buffer {
  const response = new JuteWriter()
    .int32(PROTOCOL_VERSION)
    .int32(session?.timeoutMs ?? 0)
    .int64(session?.id ?? 0n)
    .bytes(session === null ? NO_PASSWORD : passwordOf(session.id));
  if (knowsReadOnly) response.boolean(false);
  return response.written;
}

const LENGTH_BYTES = 4;
/** The size of everything before a response body: the frame length, xid, zxid and error code. */
const PREFIX_BYTES = LENGTH_BYTES + 16;
const EVENT_XID = -1;
/** The connection state that watch events report, which is SyncConnected. */
const CONNECTED = 3;

/** The zxid in the header of a response or event that has no associated transaction. */
export const NO_ZXID = -1n;

export interface ResponseHeader {
  readonly xid: number;
  readonly zxid: bigint;
  /** The numeric error code, or 0 for success. */
  readonly error: number;
}

/** Returns a writer for a response body, with space reserved for the header that `finishResponse` fills in. */
export function beginResponse(): JuteWriter {
  const response = new JuteWriter();
  response.skip(PREFIX_BYTES);
  return response;
}

/** Fills in the header, and returns the whole frame. */
export function finishResponse(response: JuteWriter, { xid, zxid, error }: ResponseHeader): Buffer {
  const bytes = response.written;
  bytes.writeInt32BE(bytes.length - LENGTH_BYTES, 0);
  bytes.writeInt32BE(xid, LENGTH_BYTES);
  bytes.writeBigInt64BE(zxid, LENGTH_BYTES + 4);
  bytes.writeInt32BE(error, LENGTH_BYTES + 12);
  return bytes;
}

export function eventFrame(type: EventType, path: string): Buffer {
  const event = beginResponse().int32(EVENT[type]).int32(CONNECTED).text(path);
  return finishResponse(event, { xid: EVENT_XID, zxid: NO_ZXID, error: 0 });
}
