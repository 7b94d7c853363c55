import type { Logger } from './common/logger';
import { faultsOfNames, wrongArguments } from './common/wrongArguments';
import { loginProblems } from './config/security/loginOptions';
import { codecProblems, type Codecs } from './kafka/compression/codecs';
import type { SaslLogin } from './security/sasl/SaslExchange';
import { faultOfSignal } from './stream/streamOptions';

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
   * with DECODE_FAILED.
   *
   * ```ts
   * // `snappy` is the npm package. It does not limit its output, so the result is compared with `maxBytes` afterwards.
   * new ZookeeperConsumerConnector(config, { codecs: { snappy: (block) => Buffer.from(snappy.uncompressSync(block)) } });
   * ```
   */
  readonly codecs?: Partial<Codecs>;
  /**
   * How to log in to brokers, instead of `sasl.jaas.config`: `oauthBearer(getToken)`, or a mechanism of your own.
   * `security.protocol` must be `SASL_SSL` or `SASL_PLAINTEXT`. If the login throws, the error is BROKER_ERROR.
   */
  readonly sasl?: SaslLogin;
}

const OPTION_NAMES = Object.keys({ logger: true, signal: true, codecs: true, sasl: true } satisfies Record<
  keyof ConnectorOptions,
  true
>);

/** Rejects options that would fail later or silently have no effect. The logger is checked where it is used. */
export function assertConnectorOptions(options: ConnectorOptions): void {
  const faults = faultsOfNames(options, OPTION_NAMES, 'the options of the connector');
  const signalFault = faultOfSignal(options.signal);
  if (signalFault !== null) faults.push(signalFault);
  faults.push(...codecProblems(options.codecs), ...loginProblems(options.sasl));
  if (faults.length > 0) throw wrongArguments(faults);
}
