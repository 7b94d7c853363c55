/** Whether to test all combinations of releases and all kinds of member (INTEROP=full) instead of the usual selection. */
export function isFull(): boolean {
  return process.env['INTEROP'] === 'full';
}
