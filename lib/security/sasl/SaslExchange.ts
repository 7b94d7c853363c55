import { hasBrand } from '../../common/hasBrand';

/** A SASL mechanism together with its credentials. */
export interface SaslLogin {
  /** The name by which servers know the mechanism, such as `OAUTHBEARER`. */
  readonly mechanism: string;
  /**
   * Starts a login. It is called for each new connection, and again whenever the login of a connection is about to
   * expire. If it throws, the login fails.
   */
  exchange(context: SaslContext): SaslExchange;
}

/** Describes the connection on which a SASL login takes place. */
export interface SaslContext {
  /** The server's host name or address, as configured or advertised. */
  readonly host: string;
  /** The server's port. */
  readonly port: number;
  /** A signal that is aborted when the connection closes, whether during the login or later. */
  readonly signal: AbortSignal;
}

/** The client's side of one SASL login. */
export interface SaslExchange {
  /**
   * Returns the next token to send, or null when the login is complete. The login fails if this method throws, or takes
   * longer than both `socket.timeout.ms` and 10 s. The error's message is reported, so it must not contain a secret.
   *
   * @param challenge - the server's response to the previous token, or null on the first call
   */
  next(challenge: Buffer | null): Promise<Buffer | null>;
  /**
   * Set this to true when `next` has returned a final token to which the server sends no challenge, as in Kerberos.
   * `next` is not called again afterwards.
   */
  readonly isComplete?: boolean;
}

const BRAND = Symbol.for('zookeeper-consumer-connector.SaslError');

/**
 * Thrown if the server sends an invalid SASL message or rejects the login. The error message never contains a secret.
 */
export class SaslError extends Error {
  override readonly name = 'SaslError';
  readonly [BRAND] = true;

  /**
   * Returns true if the value is a SaslError. `instanceof` is not enough, because the class can exist more than once in
   * a process. The application may have imported `oauthBearer` from another copy or entry point of this package, and
   * that login then throws its own SaslError.
   */
  static is(error: unknown): error is SaslError {
    return hasBrand(error, BRAND);
  }
}
