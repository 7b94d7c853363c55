import type { Logger } from './common/logger';
import type { SocketFactory } from './common/socketFactory';
import { unknownNameProblems, wrongArguments } from './common/wrongArguments';
import { loginProblems } from './config/security/loginOptions';
import { codecProblems, type Codecs } from './kafka/compression/codecs';
import type { SaslLogin } from './security/sasl/SaslExchange';
import { signalProblem } from './stream/streamOptions';

/** Options of a connector besides its settings. */
export interface ConnectorOptions {
  /**
   * Receives the connector's log. Default: warnings and errors are written to the console, one line each. `null`:
   * nothing is logged.
   */
  readonly logger?: Logger | null;
  /** Aborting this signal has the same effect as `shutdown()`. */
  readonly signal?: AbortSignal;
  /**
   * Decompressors that replace the built-in ones in this connector. Native code is faster than the built-in JavaScript.
   *
   * They run in the event loop, once per compressed batch (snappy: once per block). If one throws, the partition stops
   * with DECODE_FAILED. Each must respect its argument `maxBytes`; docs/reference/decoding.md has an example.
   */
  readonly codecs?: Partial<Codecs>;
  /**
   * How to log in to brokers, instead of `sasl.jaas.config`: `oauthBearer(getToken)`, or a mechanism of your own.
   * `security.protocol` must be `SASL_SSL` or `SASL_PLAINTEXT`. If the login throws, the error is BROKER_ERROR.
   */
  readonly sasl?: SaslLogin;
  /**
   * Opens all connections to brokers and ZooKeeper, for example through a proxy or a tunnel. TLS and SASL run on top of
   * its sockets, and check the name that it was given. If it throws, the server counts as unreachable.
   */
  readonly socketFactory?: SocketFactory;
}

const OPTION_NAMES = Object.keys({
  logger: true,
  signal: true,
  codecs: true,
  sasl: true,
  socketFactory: true,
} satisfies Record<keyof ConnectorOptions, true>);

/** Rejects options that would fail later or silently have no effect. The logger is checked where it is used. */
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
