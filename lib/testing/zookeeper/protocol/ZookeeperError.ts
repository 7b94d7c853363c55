/** Maps the name of each ZooKeeper error to the numeric code that is sent in the response header. */
export const ERROR_NUMBERS = {
  SYSTEM_ERROR: -1,
  RUNTIME_INCONSISTENCY: -2,
  DATA_INCONSISTENCY: -3,
  CONNECTION_LOSS: -4,
  MARSHALLING_ERROR: -5,
  UNIMPLEMENTED: -6,
  OPERATION_TIMEOUT: -7,
  BAD_ARGUMENTS: -8,
  API_ERROR: -100,
  NO_NODE: -101,
  NO_AUTH: -102,
  BAD_VERSION: -103,
  NO_CHILDREN_FOR_EPHEMERALS: -108,
  NODE_EXISTS: -110,
  NOT_EMPTY: -111,
  SESSION_EXPIRED: -112,
  INVALID_CALLBACK: -113,
  INVALID_ACL: -114,
  AUTH_FAILED: -115,
  SESSION_MOVED: -118,
  NOT_READONLY: -119,
  NO_WATCHER: -121,
  RECONFIG_DISABLED: -123,
} as const;

/**
 * Name of a ZooKeeper error.
 *
 * @useDeclaredType
 */
export type ZookeeperCode = keyof typeof ERROR_NUMBERS;

/** An error with which the embedded ZooKeeper rejects a request. */
export class ZookeeperError extends Error {
  override readonly name = 'ZookeeperError';
  readonly code: ZookeeperCode;

  constructor(code: ZookeeperCode, detail: string) {
    super(`${code}: ${detail}`);
    this.code = code;
  }

  /** The numeric error code that is sent to the client. */
  get number(): number {
    return ERROR_NUMBERS[this.code];
  }
}
