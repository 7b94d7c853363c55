/** All error codes. docs/reference/errors.md explains each of them. */
export type ConnectorErrorCode =
  | 'CONFIG_INVALID'
  | 'ZOOKEEPER_UNREACHABLE'
  | 'CHROOT_MISSING'
  | 'NO_AUTH'
  | 'CONSUMER_ID_IN_USE'
  | 'STREAMS_EXIST'
  | 'STREAM_BUSY'
  | 'CONNECTOR_CLOSED'
  | 'SESSION_LOST'
  | 'REGISTRATION_INVALID'
  | 'OFFSET_INVALID'
  | 'OFFSET_MISSING'
  | 'OFFSET_OUT_OF_RANGE'
  | 'REBALANCE_FAILED'
  | 'NOT_OWNED'
  | 'CONSUMER_TIMEOUT'
  | 'MESSAGE_TOO_LARGE'
  | 'MESSAGE_CORRUPT'
  | 'CODEC_UNSUPPORTED'
  | 'FORMAT_UNSUPPORTED'
  | 'DECODE_FAILED'
  | 'COMMIT_FAILED'
  | 'BROKER_UNREACHABLE'
  | 'BROKER_ERROR'
  | 'GROUP_NOT_FOUND'
  | 'GROUP_ACTIVE'
  | 'MIGRATION_BLOCKED';

/** Codes of errors that may be temporary, so that the same call can succeed later. */
const RETRIABLE: ReadonlySet<ConnectorErrorCode> = new Set([
  'ZOOKEEPER_UNREACHABLE',
  'CONSUMER_ID_IN_USE',
  'SESSION_LOST',
  'REBALANCE_FAILED',
  'CONSUMER_TIMEOUT',
  'COMMIT_FAILED',
  'BROKER_UNREACHABLE',
]);

/** Details of an error. Only the known ones are set. */
export interface ErrorContext {
  /** The path in ZooKeeper, relative to the chroot. */
  readonly path?: string;
  readonly topic?: string;
  readonly partition?: number;
  /** The offset of the message that could not be delivered, or the position that is out of range. */
  readonly offset?: number;
  /** Pass this to `seek` to skip the message that could not be delivered, or to continue at the nearest position in the log. */
  readonly nextOffset?: number;
  /** `host:port` of the broker. */
  readonly broker?: string;
  /** The error code in the broker's response, as listed in Kafka's protocol guide. */
  readonly brokerCode?: number;
  /** All problems that were found, for CONFIG_INVALID. */
  readonly faults?: readonly string[];
}

const BRAND = Symbol.for('zookeeper-consumer-connector.ConnectorError');

/** The only error class that this package throws on purpose. Check `code`, never `message`. */
export class ConnectorError extends Error {
  override readonly name = 'ConnectorError';
  readonly code: ConnectorErrorCode;
  /** Whether the same call can succeed later without a change of settings. */
  readonly retriable: boolean;
  readonly context: ErrorContext;
  /** @internal */
  readonly [BRAND] = true;

  constructor(
    code: ConnectorErrorCode,
    message: string,
    options: ErrorContext & { readonly cause?: unknown } = {},
  ) {
    const { cause, ...context } = options;
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.retriable = RETRIABLE.has(code);
    this.context = context;
  }

  /** Whether the value is a ConnectorError. Works across realms and copies of the package, where `instanceof` fails. */
  static is(error: unknown): error is ConnectorError {
    return typeof error === 'object' && error !== null && BRAND in error;
  }
}

export function closedError(): ConnectorError {
  return new ConnectorError('CONNECTOR_CLOSED', 'the connector was shut down; create a new one');
}
