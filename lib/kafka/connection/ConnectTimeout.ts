/**
 * The abort reason for a connection attempt that has timed out. It carries the time limit, so that the interrupted step
 * can report, for example, "no response to ApiVersions within 500 ms".
 */
export class ConnectTimeout extends Error {
  override readonly name = 'ConnectTimeout';
  readonly limitMs: number;

  constructor(limitMs: number) {
    super(`no response within ${limitMs} ms`);
    this.limitMs = limitMs;
  }
}

/**
 * Returns the error text for an aborted step of a connection attempt. If the attempt has timed out, the text is the
 * `late` argument followed by "within N ms". For any other abort reason, it is the `otherwise` argument.
 */
export function abortText(reason: unknown, late: string, otherwise = 'aborted'): string {
  return reason instanceof ConnectTimeout ? `${late} within ${reason.limitMs} ms` : otherwise;
}
