/**
 * Whether INTEROP=full is set. Specs then cover all releases, kinds of member and deliberately injected bugs, instead
 * of the usual selection.
 */
export function isFull(): boolean {
  return process.env['INTEROP'] === 'full';
}
