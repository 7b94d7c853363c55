import { JuteWriter } from './JuteWriter';
import type { ZookeeperRequest } from './requests';

/** Long enough that no session expires while later scripts run. */
export const MAX_SESSION_MS = 600_000;

export interface ConnectFields {
  /** Default 0. */
  readonly protocolVersion?: number;
  /** The highest zxid that the client has seen; default 0. */
  readonly lastZxidSeen?: bigint;
  /** The requested timeout; default: the longest that the servers grant. */
  readonly timeoutMs?: number;
  /** Default 0, which requests a new session. */
  readonly sessionId?: bigint;
  /** Default 16 zeros. */
  readonly password?: Buffer | null;
  /** The last byte; null leaves it out, as old clients do; default false. */
  readonly readOnly?: boolean | null;
}

export const NO_PASSWORD = Buffer.alloc(16);

/** The first frame of a connection. */
export function connectFrame(fields: ConnectFields): Buffer {
  const { readOnly = false, password = NO_PASSWORD } = fields;
  const writer = new JuteWriter()
    .int32(fields.protocolVersion ?? 0)
    .int64(fields.lastZxidSeen ?? 0n)
    .int32(fields.timeoutMs ?? MAX_SESSION_MS)
    .int64(fields.sessionId ?? 0n)
    .buffer(password);
  if (readOnly !== null) writer.boolean(readOnly);
  return framed(writer.bytes);
}

export function requestFrame({ type, body }: ZookeeperRequest, xid: number): Buffer {
  return framed(new JuteWriter().int32(xid).int32(type).raw(body).bytes);
}

/** Adds the length prefix. */
export function framed(bytes: Buffer): Buffer {
  return new JuteWriter().buffer(bytes).bytes;
}
