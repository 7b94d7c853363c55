/** Finds the reason in OpenSSL's `thread:error:code:library:function:reason:file:line:more` with a line end. */
const OPENSSL_REASON = /:error:[\dA-F]{8}:[^:]*:[^:]*:([^:]+):/;

/**
 * The text of an error. Checks properties instead of the class, because Node's own errors belong to another realm under
 * some test runners. A failed attempt to connect to several addresses has no text itself, but a list of errors.
 */
export function errorText(error: unknown): string {
  if (typeof error !== 'object' || error === null) return String(error);
  if ('errors' in error && Array.isArray(error.errors) && error.errors.length > 0) {
    return error.errors.map(errorText).join('; ');
  }
  if (!('message' in error)) return 'unknown error';
  const message = String(error.message);
  return OPENSSL_REASON.exec(message)?.[1] ?? message;
}

/** Whether the other side has closed the connection. */
export function isHangUp(error: unknown): boolean {
  return ['ECONNRESET', 'EPIPE'].includes(String(errorCode(error)));
}

/** The `code` of a Node error, such as `ECONNREFUSED`. */
export function errorCode(error: unknown): unknown {
  return typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;
}
