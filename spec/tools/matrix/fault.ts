/** How many messages a fault names. */
const NAMED = 5;

/** Describes the messages in one line such as "messages missing: 1 (t/0@5)"; empty if there are none. */
export function fault(what: string, found: readonly (string | number)[]): string[] {
  if (found.length === 0) return [];
  const more = found.length > NAMED ? ', …' : '';
  return [`messages ${what}: ${found.length} (${found.slice(0, NAMED).join(', ')}${more})`];
}
