import { errorText } from '../common/errorText';
import { ResponseTimer } from '../common/ResponseTimer';
import type { SaslExchange, SaslLogin } from '../security/sasl/SaslExchange';
import type { ZooKeeperServer } from './connectString';
import { readSaslResponse } from './responseLayout';
import { CHECK_LOGIN, type ServerFailure } from './ServerFailures';
import { codeOfResponse } from './sessionTypes';

const SASL_REQUEST = 102;

/**
 * The maximum number of SASL tokens in one login, so that a server cannot prolong a login forever. DIGEST-MD5 needs two
 * tokens, and Kerberos needs three.
 */
const MAX_TOKENS = 10;

const NO_SASL = 'if it does not use SASL, set zookeeper.sasl.client=false';

export interface ConnectionLoginOptions {
  readonly sasl: SaslLogin;
  readonly server: ZooKeeperServer;
  /** The timeout for each response from the server. */
  readonly responseTimeoutMs: number;
  /**
   * The timeout for computing one SASL token. It is separate from the response timeout, because the computation may
   * wait for a Kerberos KDC, and switching to another ZooKeeper server would not speed it up.
   */
  readonly tokenTimeoutMs: number;
  send(request: Buffer): void;
  succeeded(): void;
  failed(failure: ServerFailure): void;
}

/**
 * The state of a SASL login:
 *
 * - `computing`: the mechanism is computing a token. Next states: `waiting`, `over`.
 * - `waiting`: a token was sent, and the server has not responded yet. Next states: `computing`, `over`.
 * - `over`: the login has succeeded or failed, or its connection has ended. This state is final.
 */
type State = 'computing' | 'waiting' | 'over';

/**
 * Performs the SASL login on one ZooKeeper connection. Every new connection needs its own login, even if it continues
 * an existing session.
 */
export class ConnectionLogin {
  readonly #options: ConnectionLoginOptions;
  readonly #connection = new AbortController();
  #exchange: SaslExchange | undefined;
  /** The current state. Only `#enter` changes it. */
  #state: State = 'computing';
  /** The timer that fails the login if the current state lasts too long. */
  #timer: ResponseTimer | undefined;
  /** The number of tokens sent so far. It is also the request id (xid) of the last token. */
  #sentCount = 0;

  constructor(options: ConnectionLoginOptions) {
    this.#options = options;
  }

  start(): void {
    void this.#respond(null);
  }

  /** Processes the server's response to a SASL token. Throws if the response violates the protocol. */
  receive(frame: Buffer): void {
    const { xid, error, token } = readSaslResponse(frame);
    if (this.#state !== 'waiting' || xid !== this.#sentCount)
      throw new Error('the server sent an unexpected response during the SASL login');
    if (error !== 0) this.#fail(this.#rejection(error));
    else if (this.#exchange?.isComplete) this.#succeed();
    // Treat a response without a token as a failed login. It means either that the server does not support SASL, or
    // that the server would let the client continue unauthenticated.
    else if (token === null) this.#fail(this.#rejection(error));
    else if (this.#sentCount === MAX_TOKENS) throw new Error(`the login takes more than ${MAX_TOKENS} steps`);
    else void this.#respond(token);
  }

  /**
   * Stops the login and releases the resources of the SASL mechanism. It must be called even after a successful login.
   */
  end(): void {
    this.#enter('over');
    this.#connection.abort();
  }

  async #respond(challenge: Buffer | null): Promise<void> {
    const { sasl, server } = this.#options;
    this.#enter('computing');
    let token: Buffer | null;
    try {
      this.#exchange ??= sasl.exchange({
        host: server.host,
        port: server.port,
        signal: this.#connection.signal,
      });
      token = await this.#exchange.next(challenge);
    } catch (error) {
      this.#fail({ why: `the ${sasl.mechanism} login failed: ${errorText(error)}`, refusal: 'certain' });
      return;
    }
    if (this.#state === 'over') return;
    if (token === null) this.#succeed();
    else {
      this.#enter('waiting');
      this.#options.send(saslRequest(++this.#sentCount, token));
    }
  }

  #rejection(error: number): ServerFailure {
    const login = `the ${this.#options.sasl.mechanism} login`;
    const code = codeOfResponse(error);
    const isUnsupported = code === 'UNIMPLEMENTED' || (error === 0 && this.#sentCount === 1);
    if (isUnsupported) return { why: `it ignores ${login}; ${NO_SASL}`, refusal: 'certain' };
    if (error === 0 || code === 'AUTH_FAILED' || code === 'LOGIN_REQUIRED')
      return { why: `it rejects ${login}; ${CHECK_LOGIN}`, refusal: 'certain' };
    return { why: `it responds to ${login} with error ${error}` };
  }

  #succeed(): void {
    this.#enter('over');
    this.#options.succeeded();
  }

  #fail(failure: ServerFailure): void {
    if (this.#state === 'over') return;
    this.#enter('over');
    this.#options.failed(failure);
  }

  #enter(next: State): void {
    const { sasl, responseTimeoutMs, tokenTimeoutMs } = this.#options;
    this.#state = next;
    this.#timer?.clear();
    if (next === 'over') return;
    const [missing, limitMs] =
      next === 'waiting' ? ['response to', responseTimeoutMs] : ['token for', tokenTimeoutMs];
    const why = `no ${missing} the ${sasl.mechanism} login within ${Math.round(limitMs)} ms`;
    const timeoutMs = next === 'waiting' ? limitMs : undefined;
    this.#timer = new ResponseTimer(limitMs, () => this.#fail({ why, timeoutMs }));
  }
}

function saslRequest(xid: number, token: Buffer): Buffer {
  const header = Buffer.alloc(16);
  header.writeInt32BE(12 + token.length, 0);
  header.writeInt32BE(xid, 4);
  header.writeInt32BE(SASL_REQUEST, 8);
  header.writeInt32BE(token.length, 12);
  return Buffer.concat([header, token]);
}
