/** A way to log in with SASL. */
export interface SaslLogin {
  /** The name by which servers know the mechanism, such as `OAUTHBEARER`. */
  readonly mechanism: string;
  /** Starts a login. Called for each new connection, and again whenever its login is about to expire. */
  exchange(context: SaslContext): SaslExchange;
}

/** The connection that a login is for. */
export interface SaslContext {
  /** The server's host name or address, as configured or advertised. */
  readonly host: string;
  readonly port: number;
  /** Aborted when the connection closes, during the login or after it. */
  readonly signal: AbortSignal;
}

/** The client's side of one SASL login. */
export interface SaslExchange {
  /**
   * Returns the next token to send, or null when the login is complete. If it throws, the login fails, and the error's
   * message is reported, so it must not contain a secret.
   *
   * @param challenge - the server's response to the last token; null at the start
   */
  next(challenge: Buffer | null): Promise<Buffer | null>;
  /**
   * True once `next` has returned a last token that gets no response, as in Kerberos. `next` is then not called again.
   */
  readonly isComplete?: boolean;
}

/** Thrown when the server's side of a login is invalid. Its message never contains a secret. */
export class SaslError extends Error {
  override readonly name = 'SaslError';
}
