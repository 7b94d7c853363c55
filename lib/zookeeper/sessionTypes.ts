import type { HostAddresses } from '../common/HostAddresses';
import type { SessionState, Moment } from '../common/lease';
import type { Logger } from '../common/logger';
import type { SocketFactory } from '../common/socketFactory';
import type { TlsSettings } from '../security/connectionSecurity';
import type { SaslLogin } from '../security/sasl/SaslExchange';

/** A node without its data. */
export interface ZnodeStat {
  /** The id of the transaction that created the node. Later transactions have larger ids. */
  readonly createdBy: bigint;
  /** When that was by the server's clock, in ms since 1970. */
  readonly createdMs: number;
  /** The id of the transaction that last changed its data. */
  readonly updatedBy: bigint;
  /** How many of its children were deleted. */
  readonly childrenDeleted: number;
  /** How many children it has had since its creation. */
  readonly childrenEver: number;
  readonly version: number;
  /** The id of the session that an ephemeral node belongs to, in hex such as `0x15...`; `0x0` for a persistent one. */
  readonly ephemeralOwner: string;
}

export type Creation = Pick<ZnodeStat, 'createdBy' | 'createdMs'>;

export interface Znode extends ZnodeStat {
  /** Empty for a node whose data is null. */
  readonly data: Buffer;
}

export type ZnodeKind = 'persistent' | 'ephemeral';

/**
 * Who may use a node. `open`: everyone. `creator`: everyone may read it, and only our own identity may change it.
 */
export type ZnodeAccess = 'open' | 'creator';

/** The credentials of a session. */
export interface Credentials {
  readonly scheme: 'digest';
  /** `user:password` */
  readonly auth: Buffer;
}

/** How each connection of a session is encrypted and logs in. */
export interface ZookeeperSecurity {
  readonly tls?: TlsSettings | undefined;
  readonly sasl?: SaslLogin | undefined;
}

export interface WatchOption {
  readonly watch?: boolean;
}

export interface SessionOptions {
  /** `h1:2181,h2:2181` */
  readonly servers: string;
  /** Starts with a slash and does not end with one; '' for none. */
  readonly chroot: string;
  /** The requested timeout. The server decides. */
  readonly sessionTimeoutMs: number;
  /** The limit for the whole `open` call. */
  readonly connectionTimeoutMs: number;
  readonly credentials?: Credentials | undefined;
  readonly security?: ZookeeperSecurity;
  readonly socketFactory?: SocketFactory | undefined;
  /** Shared by all connections of a client. */
  readonly addresses?: HostAddresses;
  /** The access to a node that is created at this path; default: open. */
  readonly accessOf?: ((path: string) => ZnodeAccess) | undefined;
  readonly logger: Logger;
  /** Aborts `open`. Ignored after that has resolved. */
  readonly signal?: AbortSignal;
  /**
   * Called when a watch on this path has fired, which it does once. Never called within a socket handler. If it throws,
   * this is logged.
   */
  onWatch(path: string): void;
  /** Called for each change of `state` after `open` has resolved. If it throws, this is logged. */
  onState(state: SessionState): void;
}

/** The events of a client's connection. */
export interface ClientEvents {
  /** The server has responded to the connect request, which was sent after this moment. */
  connected(sentAfter: Moment): void;
  disconnected(): void;
  expired(): void;
  /** A server has rejected the digest credentials. */
  authenticationFailed(): void;
  /** A server accepts requests only after a login. */
  loginRequired(): void;
  /** At every server, the last attempt has failed because of a certificate or the login. Attempts continue. */
  refused(): void;
  watchFired(path: string): void;
}

/** The error codes of ZooKeeper that we distinguish. All others are OTHER. */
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
] as const);

type ResponseCode = typeof RESPONSE_CODES extends Map<number, infer Name> ? Name : never;

/**
 * Why a request has no result. NOT_CONNECTED: it was not sent. REFUSED: the package rejected it. DEADLINE: there was no
 * response in time.
 */
export type FailureCode = ResponseCode | 'OTHER' | 'NOT_CONNECTED' | 'REFUSED' | 'DEADLINE';

export function codeOfResponse(code: unknown): FailureCode {
  return (RESPONSE_CODES as ReadonlyMap<unknown, ResponseCode>).get(code) ?? 'OTHER';
}

/** The failure of one request, before we know what it means for the caller. */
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

/** ZooKeeper writes session ids in hex without leading zeros. */
export function sessionIdText(id: Buffer): string {
  return `0x${id.readBigUInt64BE().toString(16)}`;
}
