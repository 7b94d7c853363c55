import type { HostAddresses } from '../common/HostAddresses';
import type { SessionState, Moment } from '../common/lease';
import type { Logger } from '../common/logger';
import type { SocketFactory } from '../common/socketFactory';
import type { TlsSettings } from '../security/connectionSecurity';
import type { SaslLogin } from '../security/sasl/SaslExchange';

/** The metadata of a znode. */
export interface ZnodeStat {
  /** The id of the transaction that created the node. Later transactions have larger ids. */
  readonly createdBy: bigint;
  /** The creation time of the znode by the server's clock, in milliseconds since 1970. */
  readonly createdMs: number;
  /** The id of the transaction that last changed the znode's data. */
  readonly updatedBy: bigint;
  /** The number of children that have been deleted from this znode since it was created. */
  readonly childrenDeleted: number;
  /** The number of children that have ever been created under this znode, including deleted children. */
  readonly childrenEver: number;
  readonly version: number;
  /**
   * The id of the session that owns an ephemeral znode, in hex such as `0x15...`. It is `0x0` for a persistent znode.
   */
  readonly ephemeralOwner: string;
}

export type Creation = Pick<ZnodeStat, 'createdBy' | 'createdMs'>;

export interface Znode extends ZnodeStat {
  /** The znode's data. Null data is returned as an empty Buffer. */
  readonly data: Buffer;
}

export type ZnodeKind = 'persistent' | 'ephemeral';

/**
 * The kind of ACL for a new znode. `open` gives everyone all rights. `creator` lets everyone read the znode, but only
 * this client's identity change it.
 */
export type ZnodeAccess = 'open' | 'creator';

/** The credentials of a session. */
export interface Credentials {
  readonly scheme: 'digest';
  /** The credentials in the form `user:password`. */
  readonly auth: Buffer;
}

/** The TLS and SASL settings for every connection of a session. */
export interface ZookeeperSecurity {
  readonly tls?: TlsSettings | undefined;
  readonly sasl?: SaslLogin | undefined;
}

export interface WatchOption {
  readonly watch?: boolean;
}

export interface SessionOptions {
  /** The comma-separated servers without the chroot, such as `h1:2181,h2:2181`. */
  readonly servers: string;
  /** The chroot path, which starts with a slash and does not end with one. Empty if there is no chroot. */
  readonly chroot: string;
  /** The session timeout to request. The server may grant a different timeout. */
  readonly sessionTimeoutMs: number;
  /** The timeout for the whole `open` call. */
  readonly connectionTimeoutMs: number;
  readonly credentials?: Credentials | undefined;
  readonly security?: ZookeeperSecurity;
  readonly socketFactory?: SocketFactory | undefined;
  /** The cache of DNS lookups, which all connections of a client share. */
  readonly addresses?: HostAddresses;
  /** Returns the kind of ACL for a new znode at this path. By default, all znodes are `open`. */
  readonly accessOf?: ((path: string) => ZnodeAccess) | undefined;
  readonly logger: Logger;
  /** Aborts `open`. The signal has no effect once `open` has resolved. */
  readonly signal?: AbortSignal;
  /**
   * Called when a watch on `path` fires. Each watch fires only once. The call never comes from inside a socket handler,
   * and an exception from it is logged.
   */
  onWatch(path: string): void;
  /**
   * Called whenever the session's state changes after `open` has resolved. An exception from this callback is logged.
   */
  onState(state: SessionState): void;
}

/** The callbacks through which a `ZookeeperClient` reports changes of its connection and session. */
export interface ClientEvents {
  /** Called when a connection is established. `sentAfter` is a time shortly before the connect request was sent. */
  connected(sentAfter: Moment): void;
  disconnected(): void;
  expired(): void;
  /** Called when a server has rejected the digest credentials. */
  authenticationFailed(): void;
  /** Called when a server has rejected a request because it requires clients to log in. */
  loginRequired(): void;
  /**
   * Called when every server has failed its most recent connection attempt because a certificate or the login was
   * rejected. The client keeps trying to connect.
   */
  refused(): void;
  watchFired(path: string): void;
}

/** The names of the ZooKeeper error codes that need special handling. All other codes are reported as OTHER. */
const RESPONSE_CODES = new Map([
  [-4, 'CONNECTION_LOSS'],
  [-6, 'UNIMPLEMENTED'],
  [-8, 'BAD_ARGUMENTS'],
  [-101, 'NO_NODE'],
  [-102, 'NO_AUTH'],
  [-103, 'BAD_VERSION'],
  [-110, 'NODE_EXISTS'],
  [-112, 'SESSION_EXPIRED'],
  [-114, 'INVALID_ACL'],
  [-115, 'AUTH_FAILED'],
  [-118, 'SESSION_MOVED'],
  [-124, 'LOGIN_REQUIRED'],
  [-125, 'QUOTA_EXCEEDED'],
] as const);

type ResponseCode = typeof RESPONSE_CODES extends Map<number, infer Name> ? Name : never;

/**
 * The reason why a request has failed: a ZooKeeper error code, or one of three local reasons. NOT_CONNECTED means that
 * the request was not sent, REFUSED that node-zookeeper-client rejected its arguments, and DEADLINE that it timed out.
 */
export type FailureCode = ResponseCode | 'OTHER' | 'NOT_CONNECTED' | 'REFUSED' | 'DEADLINE';

export function codeOfResponse(code: unknown): FailureCode {
  return (RESPONSE_CODES as ReadonlyMap<unknown, ResponseCode>).get(code) ?? 'OTHER';
}

/**
 * The low-level error for one failed request. `SessionRequests` converts it to a result, a retry or a ConnectorError.
 */
export class ZookeeperFailure extends Error {
  override readonly name = 'ZookeeperFailure';
  readonly code: FailureCode;

  constructor(code: FailureCode, message: string) {
    super(message);
    this.code = code;
  }
}

export function failureCode(error: unknown): FailureCode | undefined {
  return error instanceof ZookeeperFailure ? error.code : undefined;
}

/** Formats a session id as ZooKeeper does: in hex with the prefix `0x`, and without leading zeros. */
export function sessionIdText(id: Buffer): string {
  return `0x${id.readBigUInt64BE().toString(16)}`;
}
