import { types } from 'node:util';

import { excerpt } from '../../common/excerpt';
import { shownValue } from '../../common/shownValue';
import { didYouMean } from '../../common/unknownNames';

/**
 * The maximum number of invalid arguments to list in one TypeError. Without a limit, a `produce` call could list a
 * million invalid messages.
 */
const MAX_REPORTED = 20;

/** Collects the validation errors for the arguments of a method call, so that they can be reported together. */
export class ArgumentProblems {
  /** The name of the method whose arguments are validated, such as "createTopic". */
  readonly #call: string;
  readonly #problems: string[] = [];
  #count = 0;

  constructor(call: string) {
    this.#call = call;
  }

  add(problem: string): this {
    this.#count += 1;
    if (this.#count <= MAX_REPORTED) this.#problems.push(`${this.#call}: ${problem}`);
    return this;
  }

  /**
   * Adds an error unless `isValid` is true.
   * @param expected - describes a valid value for the error message, such as "a string"
   */
  check(isValid: boolean, name: string, expected: string, value: unknown): this {
    return isValid ? this : this.add(`${name} must be ${expected}, not ${shownValue(value)}`);
  }

  text(name: string, value: unknown): this {
    return this.check(typeof value === 'string', name, 'a string', value);
  }

  wholeNumber(name: string, value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): this {
    const isValid = typeof value === 'number' && Number.isSafeInteger(value) && value >= min && value <= max;
    const range = max >= Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
    return this.check(isValid, name, `a whole number ${range}`, value);
  }

  oneOf(name: string, value: unknown, known: readonly string[]): this {
    if (typeof value === 'string' && known.includes(value)) return this;
    const hint = typeof value === 'string' ? hintFor(value, known) : undefined;
    if (hint !== undefined) return this.add(`${name} cannot be ${shownValue(value)}. ${hint}`);
    return this.add(`${name} must be ${alternatives(known)}, not ${shownValue(value)}`);
  }

  textOrPattern(name: string, value: unknown): this {
    const isValid = typeof value === 'string' || types.isRegExp(value);
    return this.check(isValid, name, 'a string or a RegExp', value);
  }

  /**
   * Validates an options object, and adds an error for each unknown field. Returns the fields, or null if the value is
   * not an object.
   * @param known - the valid field names
   * @param expected - describes a valid value for the error message, for example "an object such as { partitions: 4 }"
   */
  fields<K extends string>(
    name: string,
    value: unknown,
    known: readonly K[],
    expected: string,
  ): Readonly<Partial<Record<K, unknown>>> | null {
    const entries = this.entries(name, value, expected);
    if (entries === null) return null;
    for (const [field] of entries) {
      if (known.some((one) => one === field)) continue;
      const hint = hintFor(field, known);
      const names = hint === undefined ? `. Valid names: ${known.join(', ')}` : `. ${hint}`;
      this.add(`unknown name ${excerpt(field)} in ${name}${names}`);
    }
    return Object.fromEntries(entries) as Partial<Record<K, unknown>>;
  }

  /** Returns the entries of an object. If the value is not an object, adds an error and returns null. */
  entries(name: string, value: unknown, expected: string): readonly [string, unknown][] | null {
    const isObject = Object.prototype.toString.call(value) === '[object Object]';
    this.check(isObject, name, expected, value);
    return isObject ? Object.entries(value as object) : null;
  }

  /** Throws a TypeError that lists all collected errors, if there are any. */
  throwIfAny(): void {
    if (this.#count > 0) throw this.asError();
  }

  /** Returns a TypeError whose message lists the collected errors, one per line. */
  asError(): TypeError {
    const unreported = this.#count - this.#problems.length;
    const more = unreported === 0 ? [] : [`${this.#call}: and ${unreported} more`];
    return new TypeError([...this.#problems, ...more].join('\n'));
  }
}

/**
 * Returns a "Did you mean" hint for a misspelled name, or undefined if no known name is similar. A prefix also counts
 * as similar, so `broker` suggests `brokerId`.
 */
function hintFor(name: string, known: readonly string[]): string | undefined {
  const whole = name === '' ? undefined : known.find((one) => one.startsWith(name));
  return whole === undefined ? didYouMean(name, known) : `Did you mean ${excerpt(whole)}?`;
}

/** Formats a list of valid values for an error message, such as `"a", "b" or "c"`. */
function alternatives(known: readonly string[]): string {
  const quoted = known.map((one) => excerpt(one));
  return [quoted.slice(0, -1).join(', '), ...quoted.slice(-1)].filter((part) => part !== '').join(' or ');
}
