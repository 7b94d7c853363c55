import type { Logger } from './common/logger';
import type { SocketFactory } from './common/socketFactory';
import { unknownNameProblems, wrongArguments } from './common/wrongArguments';
import { loginProblems } from './config/security/loginOptions';
import { codecProblems, type Codecs } from './kafka/compression/codecs';
import type { SaslLogin } from './security/sasl/SaslExchange';
import { signalProblem } from './stream/streamOptions';

/** The second argument of a connector's constructor: options that cannot be written in a properties file. */
export interface ConnectorOptions {
  /**
   * Receives the connector's log. By default, warnings and errors are written to the console, one line each. Pass
   * `null` to log nothing.
   */
  readonly logger?: Logger | null | undefined;
  /** Aborting this signal has the same effect as `shutdown()`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Decompression functions that replace the built-in ones in this connector, for example with native code.
   *
   * They run synchronously, once per compressed batch (for snappy, once per block). If one throws, the partition stops
   * with DECODE_FAILED. Each function must respect its `maxBytes` argument; docs/reference/decoding.md has an example.
   */
  readonly codecs?: Partial<Codecs> | undefined;
  /**
   * A SASL login for the brokers, which replaces `sasl.jaas.config`. Pass either `oauthBearer(getToken)` or a mechanism
   * of your own. `security.protocol` must be `SASL_SSL` or `SASL_PLAINTEXT`. If your login code throws, the error is
   * reported as BROKER_ERROR.
   */
  readonly sasl?: SaslLogin | undefined;
  /**
   * A function that opens all connections to brokers and ZooKeeper, for example through a proxy or a tunnel. The
   * connector runs TLS and SASL on top of the returned socket. It checks the server's identity against the host name
   * that it passed to the function. If the function throws, the server counts as unreachable.
   */
  readonly socketFactory?: SocketFactory | undefined;
}

const OPTION_NAMES = Object.keys({
  logger: true,
  signal: true,
  codecs: true,
  sasl: true,
  socketFactory: true,
} satisfies Record<keyof ConnectorOptions, true>);

/**
 * Throws if an option is unknown or invalid, so that it does not fail later or get silently ignored. The value of the
 * `logger` option is not checked here, but where the logger is set up.
 */
export function assertConnectorOptions(options: ConnectorOptions): void {
  const problems = unknownNameProblems(options, OPTION_NAMES, 'the options of the connector');
  const wrongSignal = signalProblem(options.signal);
  if (wrongSignal !== null) problems.push(wrongSignal);
  problems.push(...codecProblems(options.codecs), ...loginProblems(options.sasl));
  const factoryType = typeof options.socketFactory;
  if (factoryType !== 'undefined' && factoryType !== 'function')
    problems.push(`socketFactory must be a function, not ${factoryType}`);
  if (problems.length > 0) throw wrongArguments(problems);
}
