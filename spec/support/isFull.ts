/**
 * Whether the environment has INTEROP=full. Specs that normally run only a sample of their cases (such as Kafka
 * releases, member configurations or deliberately injected bugs) then run all of them.
 */
export function isFull(): boolean {
  return process.env['INTEROP'] === 'full';
}
