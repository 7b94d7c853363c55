import { hasBrand } from './hasBrand';

/** All error codes. docs/reference/errors.md explains each of them. */
export type ConnectorErrorCode =
  | 'CONFIG_INVALID'
  | 'ZOOKEEPER_UNREACHABLE'
  | 'CHROOT_MISSING'
  | 'NO_AUTH'
  | 'CONSUMER_ID_IN_USE'
  | 'STREAMS_EXIST'
  | 'STREAM_BUSY'
  | 'LOOP_LEFT_TWICE'
  | 'WINDOW_UNFINISHED'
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

/** The details of a ConnectorError. Each field is present only if it applies to the error and is known. */
export interface ErrorContext {
  /** The path in ZooKeeper, relative to the chroot. */
  readonly path?: string;
  /** The topic that the error concerns. */
  readonly topic?: string;
  /** The partition that the error concerns. */
  readonly partition?: number;
  /** The offset of the message that could not be delivered, or the offset that is out of range. */
  readonly offset?: number;
  /**
   * The offset to pass to `seek` in order to skip the message that could not be delivered, or to continue at the
   * nearest offset that is in the log. After a truncation, it is the offset at which the log was cut.
   */
  readonly nextOffset?: number;
  /** The `host:port` of the broker that the error concerns. */
  readonly broker?: string;
  /** The error code in the broker's response, as listed in Kafka's protocol guide. */
  readonly brokerCode?: number;
  /** For CONFIG_INVALID, one message for each problem that was found. */
  readonly faults?: readonly string[];
}

const BRAND = Symbol.for('zookeeper-consumer-connector.ConnectorError');

/** The class of all errors that this package throws deliberately. To tell errors apart, check `code`, not `message`. */
export class ConnectorError extends Error {
  /** The name of the error class, which is always `ConnectorError`. */
  override readonly name = 'ConnectorError';
  /** Identifies the kind of error. */
  readonly code: ConnectorErrorCode;
  /** True if the same call may succeed later without any change to the settings. */
  readonly retriable: boolean;
  /** The details of the error, such as the topic, partition or broker that it concerns. */
  readonly context: ErrorContext;
  /** @internal */
  readonly [BRAND] = true;

  /** Creates an error. `options.cause` becomes its `cause`, and the other options become its `context`. */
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

  /**
   * Returns true if the value is a ConnectorError. Unlike `instanceof`, this works across realms and copies of the
   * package.
   */
  static is(error: unknown): error is ConnectorError {
    return hasBrand(error, BRAND);
  }
}

export function closedError(): ConnectorError {
  return new ConnectorError('CONNECTOR_CLOSED', 'the connector was shut down; create a new one');
}
