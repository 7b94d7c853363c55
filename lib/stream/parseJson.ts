import { JSONParse } from 'json-with-bigint';

/**
 * Matches 16 digits in a row, the length of 2^53. The digits are spelled out, because V8 can then skip ahead in the
 * text. `\d{16}` visits every character, and can take longer than `JSON.parse` itself.
 */
const LONG_DIGITS = new RegExp(String.raw`\d`.repeat(16));

/** Parses JSON like `JSON.parse`, but returns integers that a number may not hold exactly as bigints. */
export function parseJson(text: string): unknown {
  // JSON.parse would refuse it too, but its error quotes the mark, which is invisible.
  if (text.startsWith('\uFEFF'))
    throw new SyntaxError(
      'the JSON begins with a byte order mark (U+FEFF). Remove it in the producer, or in a decoder of your own',
    );
  // JSON.parse comes first, because on Node 20 `JSONParse` accepts some invalid JSON, and is very slow to refuse other.
  const value: unknown = JSON.parse(text);
  // `JSONParse` is eight times slower, so it is not called for digits that are only part of a string or a fraction.
  return LONG_DIGITS.test(text) && contains(value, isUnsafeNumber) ? JSONParse(text) : value;
}

/** Returns true if a result of `parseJson` has a bigint at any depth. */
export function hasBigInt(value: unknown): boolean {
  return contains(value, (one) => typeof one === 'bigint');
}

function isUnsafeNumber(value: unknown): boolean {
  return typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
}

/** Searches without recursion, because JSON may be nested more deeply than the call stack allows. */
function contains(root: unknown, isWanted: (value: unknown) => boolean): boolean {
  const containers: object[] = [[root]];
  for (const container of containers) {
    for (const value of Object.values(container) as unknown[]) {
      if (typeof value === 'object' && value !== null) containers.push(value);
      else if (isWanted(value)) return true;
    }
  }
  return false;
}
