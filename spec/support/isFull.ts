/** Whether to test all releases, kinds of member and planted defects (INTEROP=full) instead of the usual selection. */
export function isFull(): boolean {
  return process.env['INTEROP'] === 'full';
}
