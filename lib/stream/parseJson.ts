import { isInteger, parse, type ParseOptions } from 'lossless-json';

/** An integer beyond 2^53 has at least 16 digits. */
const LONG_DIGITS = /\d{16}/;

const EXACT: ParseOptions = {
  parseNumber(text) {
    const number = Number(text);
    return isUnsafeNumber(number) && isInteger(text) ? BigInt(text) : number;
  },
  onDuplicateKey: ({ newValue }) => newValue,
};

/** Parses JSON like `JSON.parse`, but returns integers that a number may not hold exactly as bigints. */
export function parseJson(text: string): unknown {
  // JSON.parse would refuse it too, but its error quotes the mark, which is invisible.
  if (text.startsWith('\uFEFF'))
    throw new SyntaxError(
      'the JSON begins with a byte order mark (U+FEFF). Remove it in the producer, or in a decoder of your own',
    );
  const value: unknown = JSON.parse(text);
  // The exact parser is several times slower. The value is searched before the text, because that is faster, and because
  // many strings and fractions have 16 digits too.
  const mayBeRounded = contains(value, isUnsafeNumber) && LONG_DIGITS.test(text);
  if (!mayBeRounded) return value;
  try {
    return withBigInts(value, parse(text, null, EXACT));
  } catch (cause) {
    // The text is valid JSON, so the exact parser can only have run out of stack.
    throw new RangeError('the JSON is nested too deeply to read its large integers exactly', { cause });
  }
}

/**
 * Puts the bigints of `exact` into `rounded`, which was parsed from the same text. `exact` is not returned itself,
 * because lossless-json joins each string from single characters, which V8 then keeps in 32 bytes each.
 */
function withBigInts(rounded: unknown, exact: unknown): unknown {
  if (!isContainer(rounded)) return exact;
  const [into, from] = [rounded, exact] as [Record<string, unknown>, Record<string, unknown>];
  for (const key of Object.keys(into)) {
    const value = into[key];
    if (isContainer(value) || isUnsafeNumber(value)) into[key] = withBigInts(value, from[key]);
  }
  return rounded;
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
