import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';

/** The inputs for a generated consumer id. Specs pass fixed values. */
export interface GeneratedIdParts {
  readonly host: string;
  readonly nowMs: number;
  readonly uuid: string;
}

/**
 * Returns a member's name in its group: `<group>_<consumer.id>`, or `<group>_<host>-<millis>-<8 hex digits>` if
 * `consumer.id` is not set. Call this once per connector, because the name must stay the same across sessions.
 */
export function consumerIdString(
  group: string,
  consumerId?: string,
  parts: GeneratedIdParts = { host: hostname(), nowMs: Date.now(), uuid: randomUUID() },
): string {
  const prefix = group === '' ? '' : `${group}_`;
  if (consumerId !== undefined) return prefix + consumerId;
  // A host name may contain characters that are not allowed in a node name, such as a slash.
  const host = parts.host.replace(/[^a-zA-Z0-9._-]/g, '_');
  return `${prefix}${host}-${parts.nowMs}-${uuidPrefix(parts.uuid)}`;
}

/**
 * Returns the first 8 hex digits of the UUID's upper 64 bits, skipping leading zeros as Java's Long.toHexString does.
 */
function uuidPrefix(uuid: string): string {
  return uuid.replaceAll('-', '').slice(0, 16).replace(/^0+/, '').slice(0, 8);
}

/**
 * Returns the id of a member's nth consumer thread, which is also stored in its owner znodes. Thread numbers start at 0
 * for each topic.
 */
export function threadId(consumerId: string, n: number): string {
  return `${consumerId}-${n}`;
}

/** Compares thread ids by UTF-16 code units, as Java's assignors do, so `c-10` sorts before `c-2`. */
export function compareThreadIds(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** Returns the consumer id within a thread id. A string without a thread number is returned unchanged. */
export function consumerOfThread(thread: string): string {
  const end = thread.lastIndexOf('-');
  return end === -1 ? thread : thread.slice(0, end);
}
