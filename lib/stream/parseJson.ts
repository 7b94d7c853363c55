import { JSONParse } from 'json-with-bigint';

/** An integer beyond 2^53 has at least 16 digits. */
const LONG_DIGITS = /\d{16}/;

/** Parses JSON like `JSON.parse`, but returns integers that a number may not hold exactly as bigints. */
export function parseJson(text: string): unknown {
  // JSON.parse would refuse it too, but its error quotes the mark, which is invisible.
  if (text.startsWith('\uFEFF'))
    throw new SyntaxError(
      'the JSON begins with a byte order mark (U+FEFF). Remove it in the producer, or in a decoder of your own',
    );
  // JSON.parse comes first, because on Node 20 `JSONParse` accepts some invalid JSON, and is very slow to refuse other.
  const value: unknown = JSON.parse(text);
  // `JSONParse` is eight times slower. The value is searched before the text, because that is faster, and because many
  // strings and fractions have 16 digits too.
  return contains(value, isUnsafeNumber) && LONG_DIGITS.test(text) ? JSONParse(text) : value;
}

/** Returns true if a result of `parseJson` has a bigint at any depth. */
export function hasBigInt(value: unknown): boolean {
  return contains(value, (one) => typeof one === 'bigint');
}

function isUnsafeNumber(value: unknown): boolean {
  return typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
}

/**
 * Searches without recursion, because JSON may be nested more deeply than the call stack allows. This runs for each
 * message, so it avoids `Object.values`, which would allocate an array for each object.
 */
function contains(root: unknown, isWanted: (value: unknown) => boolean): boolean {
  if (!isContainer(root)) return isWanted(root);
  const pending: Container[] = [];
  for (let next: Container | undefined = root; next !== undefined; next = pending.pop()) {
    if (Array.isArray(next)) {
      for (const value of next) {
        if (isContainer(value)) pending.push(value);
        else if (isWanted(value)) return true;
      }
    } else {
      for (const key in next) {
        // In this loop, V8 optimizes `hasOwnProperty` away, but not `Object.hasOwn`.
        const value = Object.prototype.hasOwnProperty.call(next, key) ? next[key] : null;
        if (isContainer(value)) pending.push(value);
        else if (isWanted(value)) return true;
      }
    }
  }
  return false;
}

type Container = unknown[] | Record<string, unknown>;

function isContainer(value: unknown): value is Container {
  return typeof value === 'object' && value !== null;
}
