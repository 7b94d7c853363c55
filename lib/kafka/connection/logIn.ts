import { performance } from 'node:perf_hooks';

import { Deadline } from '../../common/Deadline';
import { ConnectorError } from '../../common/errors';
import { errorText } from '../../common/errorText';
import { untilAnyAborted } from '../../common/signals';
import type { DescribedLogin, SaslSettings } from '../../security/connectionSecurity';
import { passwordLogin } from '../../security/sasl/passwordLogin';
import { SaslError, type SaslExchange } from '../../security/sasl/SaslExchange';
import { apiVersionsRequest } from '../protocol/apiVersions';
import { NONE, ILLEGAL_SASL_STATE, UNSUPPORTED_SASL_MECHANISM } from '../protocol/errorCodes';
import { errorName } from '../protocol/errorNames';
import { listOffsetsRequest } from '../protocol/listOffsets';
import {
  SASL_AUTHENTICATE,
  SASL_HANDSHAKE,
  saslAuthenticateRequest,
  saslHandshakeRequest,
} from '../protocol/saslRequests';
import type { KafkaRequest } from '../protocol/wire';
import type { BrokerEndpoint, BrokerVersions } from './brokerVersions';

/**
 * The minimum time that a SASL mechanism gets to produce a token, even if the broker timeout is shorter. Deriving a key
 * or starting a process can be slow on a busy machine.
 */
const MIN_MECHANISM_LIMIT_MS = 10_000;
/**
 * Matches the error message with which Amazon MSK reports too many logins. MSK uses the same error code as for wrong
 * credentials, so only the message tells the two cases apart.
 */
const RATE_LIMIT = /\bToo many connects\b/;

/** The parts of a connection that authentication needs. */
export interface LoginConnection {
  /** `host:port`, for error messages. */
  readonly address: string;
  /** True once the broker has closed the connection. */
  readonly isHungUp: boolean;
  /** A signal that is aborted when the connection closes. Its reason is the error that closed the connection. */
  readonly closeSignal: AbortSignal;
  request<T>(request: KafkaRequest<T>, options: Abortable): Promise<T>;
  /** Sends a SASL token without a Kafka request header, and resolves with the broker's token. */
  exchangeToken(token: Buffer, options: Abortable): Promise<Buffer>;
  sendToken(token: Buffer): void;
}

interface Abortable {
  readonly signal: AbortSignal;
}

export interface LoginPlan {
  readonly broker: BrokerEndpoint;
  readonly sasl: SaslSettings;
  readonly versions: BrokerVersions;
  /**
   * How long the SASL mechanism may take to produce one token. A value below `MIN_MECHANISM_LIMIT_MS` is raised to
   * that.
   */
  readonly timeoutMs: number;
}

export interface LoginValidity {
  /**
   * The `performance.now()` time at which the last SASL token was sent. The client counts the login's lifetime from
   * this time. The broker starts counting slightly later, so the login never expires earlier than the client expects.
   */
  readonly fromMs: number;
  /** How long the login is valid. Infinity if the broker sets no limit. */
  readonly lifetimeMs: number;
}

/**
 * Authenticates a connection that has no request in progress. Rejects with BROKER_ERROR if the broker refuses or the
 * mechanism fails, and with BROKER_UNREACHABLE if the connection is lost, the signal is aborted, or the broker
 * gets too many logins.
 */
export function logIn(
  connection: LoginConnection,
  plan: LoginPlan,
  signal: AbortSignal = new AbortController().signal,
): Promise<LoginValidity> {
  return new LoginAttempt(connection, plan, signal).run();
}

class LoginAttempt {
  readonly #connection: LoginConnection;
  readonly #plan: LoginPlan;
  readonly #login: DescribedLogin;
  readonly #options: Abortable;
  #exchange: SaslExchange | undefined;
  #validity: LoginValidity = { fromMs: 0, lifetimeMs: Infinity };

  constructor(connection: LoginConnection, plan: LoginPlan, signal: AbortSignal) {
    this.#connection = connection;
    this.#plan = plan;
    this.#login = 'exchange' in plan.sasl ? plan.sasl : passwordLogin(plan.sasl);
    this.#options = { signal };
  }

  async run(): Promise<LoginValidity> {
    const { versions } = this.#plan;
    const hasRequests = versions.of(SASL_HANDSHAKE) === 1 && versions.of(SASL_AUTHENTICATE) !== null;
    // Skip the handshake for Kafka 0.9, which supports only Kerberos and expects the first token immediately.
    if (versions.legacy === null) await this.#handshake(hasRequests ? 1 : 0);
    await (hasRequests ? this.#sendRequests() : this.#sendRawTokens());
    if (hasRequests && this.#login.mechanism === 'GSSAPI') await this.#confirmPrincipal();
    return this.#validity;
  }

  async #handshake(maxVersion: number): Promise<void> {
    const response = await this.#connection.request(
      { ...saslHandshakeRequest(this.#login.mechanism), maxVersion },
      this.#options,
    );
    if (response.errorCode !== NONE) throw handshakeRefused(this.#connection.address, this.#login, response);
  }

  /**
   * Exchanges the SASL tokens in SaslAuthenticate requests (KIP-152). The broker responds to every token, and gives a
   * reason if it rejects the login.
   */
  async #sendRequests(): Promise<void> {
    let token = await this.#nextToken(null);
    while (token !== null) {
      const fromMs = performance.now();
      const response = await this.#connection.request(saslAuthenticateRequest(token), this.#options);
      if (response.errorCode !== NONE) {
        const why = `${errorName(response.errorCode)}: ${shown(response.errorMessage ?? 'no reason given')}`;
        if (RATE_LIMIT.test(response.errorMessage ?? ''))
          throw new TooManyLogins(this.#connection.address, why);
        throw loginRefused(this.#connection.address, this.#login, why, { brokerCode: response.errorCode });
      }
      if (response.lifetimeMs > 0) this.#validity = { fromMs, lifetimeMs: response.lifetimeMs };
      token = this.#exchange?.isComplete ? null : await this.#nextToken(response.token);
    }
  }

  /**
   * Exchanges the SASL tokens as raw frames, for brokers without SaslAuthenticate (KIP-152). Such a broker rejects a
   * login by closing the connection.
   */
  async #sendRawTokens(): Promise<void> {
    const connection = this.#connection;
    try {
      let token = await this.#nextToken(null);
      while (token !== null && !this.#exchange?.isComplete) {
        token = await this.#nextToken(await connection.exchangeToken(token, this.#options));
      }
      if (token === null) return;
      connection.sendToken(token);
      // The last token gets no response, so send an empty request to find out whether the broker accepted the login.
      await connection.request(listOffsetsRequest([], 'read_uncommitted'), this.#options);
    } catch (cause) {
      if (!connection.isHungUp) throw cause;
      const hint =
        this.#plan.versions.legacy !== null ? ', as it also does if security.protocol is wrong' : '';
      throw loginRefused(connection.address, this.#login, `it closed the connection${hint}`, { cause });
    }
  }

  /**
   * Sends a request after a Kerberos login to check that the login really works. If a broker cannot map the Kerberos
   * principal to a user name, it reports a successful login, but closes the connection on the first request.
   */
  async #confirmPrincipal(): Promise<void> {
    try {
      await this.#connection.request(apiVersionsRequest(), this.#options);
    } catch (cause) {
      if (!this.#connection.isHungUp) throw cause;
      const why =
        'it closed the connection after the login, as it does if none of its sasl.kerberos.principal.to.local.rules applies';
      throw loginRefused(this.#connection.address, this.#login, why, { cause });
    }
  }

  /**
   * Gets the next token from the SASL mechanism. The call has a timeout and can be aborted, because the mechanism may
   * be application code, and may wait for a KDC or another server.
   */
  async #nextToken(challenge: Buffer | null): Promise<Buffer | null> {
    const { address, closeSignal } = this.#connection;
    const { signal } = this.#options;
    const limitMs = Math.max(this.#plan.timeoutMs, MIN_MECHANISM_LIMIT_MS);
    const late = (): Error => new Error(`the mechanism returned no token within ${limitMs} ms`);
    try {
      return await untilAnyAborted([signal, closeSignal], (either) =>
        new Deadline(limitMs, either).run(() => this.#callMechanism(challenge), late),
      );
    } catch (error) {
      closeSignal.throwIfAborted();
      if (signal.aborted) throw loginAborted(address, signal.reason);
      if (SaslError.is(error)) throw loginRefused(address, this.#login, error.message);
      throw mechanismFailed(address, this.#login, error);
    }
  }

  async #callMechanism(challenge: Buffer | null): Promise<Buffer | null> {
    const { host, port } = this.#plan.broker;
    this.#exchange ??= this.#login.exchange({ host, port, signal: this.#connection.closeSignal });
    const token: unknown = await this.#exchange.next(challenge);
    if (Buffer.isBuffer(token) || (token === null && challenge !== null)) return token;
    throw new TypeError('next() must return a Buffer, or null after at least one token');
  }
}

const MAX_SHOWN_CHARACTERS = 300;

/**
 * The `cause` of a login error if the login was aborted while the SASL mechanism was still producing a token. It tells
 * the caller that the broker may be healthy, because the client was not waiting for the broker.
 */
export class MechanismInterrupted extends Error {
  override readonly name = 'MechanismInterrupted';
}

/**
 * Thrown if a broker refuses a login because of its rate limit. The credentials may be correct, so a retry can succeed.
 */
export class TooManyLogins extends ConnectorError {
  constructor(broker: string, why: string) {
    const text = `broker ${broker} limits the rate of logins (${why}); if this lasts, start fewer clients at a time`;
    super('BROKER_UNREACHABLE', text, { broker });
  }
}

function loginAborted(broker: string, reason: unknown): ConnectorError {
  const cause = new MechanismInterrupted('the SASL mechanism had not returned its token yet', {
    cause: reason,
  });
  return new ConnectorError('BROKER_UNREACHABLE', `broker ${broker}: authentication was aborted`, {
    broker,
    cause,
  });
}

function handshakeRefused(
  broker: string,
  { mechanism }: DescribedLogin,
  { errorCode, mechanisms }: { readonly errorCode: number; readonly mechanisms: readonly string[] },
): ConnectorError {
  const start = `broker ${broker} rejects the SASL mechanism ${mechanism} (${errorName(errorCode)})`;
  const context = { broker, brokerCode: errorCode };
  if (errorCode === UNSUPPORTED_SASL_MECHANISM) {
    const theirs = mechanisms.length === 0 ? 'none' : shown(mechanisms.join(', '));
    return new ConnectorError(
      'BROKER_ERROR',
      `${start}: it supports ${theirs}; check sasl.mechanism`,
      context,
    );
  }
  const advice =
    errorCode === ILLEGAL_SASL_STATE ? ': this listener does not use SASL; check security.protocol' : '';
  return new ConnectorError('BROKER_ERROR', `${start}${advice}`, context);
}

function loginRefused(
  broker: string,
  { mechanism, who, source }: DescribedLogin,
  why: string,
  details: { readonly brokerCode?: number; readonly cause?: unknown } = {},
): ConnectorError {
  const text = `broker ${broker} rejects ${who} with ${mechanism}: ${why}; check ${source}`;
  return new ConnectorError('BROKER_ERROR', text, { broker, ...details });
}

/**
 * Creates the error for a SASL mechanism that has thrown. The original error is not attached as `cause`, because it may
 * contain secrets. For example, the errors of HTTP clients include the request.
 */
function mechanismFailed(
  broker: string,
  { mechanism, source }: DescribedLogin,
  error: unknown,
): ConnectorError {
  const text = `cannot log in to broker ${broker} with ${mechanism}: ${shown(errorText(error))}; check ${source}`;
  return new ConnectorError('BROKER_ERROR', text, { broker });
}

/** Shortens text from an unauthenticated server and removes control characters. */
function shown(text: string): string {
  return text.slice(0, MAX_SHOWN_CHARACTERS).replace(/\p{C}+/gu, ' ');
}
