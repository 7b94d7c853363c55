/** A reason to abort connecting. The step that it interrupts then reports what has not happened within this time. */
export class ConnectTimeout extends Error {
  override readonly name = 'ConnectTimeout';
  readonly limitMs: number;

  constructor(limitMs: number) {
    super(`no response within ${limitMs} ms`);
    this.limitMs = limitMs;
  }
}

/** Describes a step that was aborted for this reason: as `late` with the time limit, if that was the reason. */
export function abortText(reason: unknown, late: string, otherwise = 'aborted'): string {
  return reason instanceof ConnectTimeout ? `${late} within ${reason.limitMs} ms` : otherwise;
}
