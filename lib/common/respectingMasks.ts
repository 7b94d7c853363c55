export type Properties = Record<string, unknown>;

/** What the `toJSON` and inspect method of an error's logged copy need to know about how that copy was made. */
interface Origin {
  readonly original: object;
  /** The copy's enumerable properties, before the logger could mask or delete any. */
  readonly printed: Properties;
  /** A writable property without a value for each property of the copy, including the hidden ones. */
  readonly blanks: PropertyDescriptorMap;
  /** Copies the result of such a method for printing. `message` is the error's message. */
  readonly copyResult: (result: unknown, message: unknown) => unknown;
}

/**
 * Wraps the original's `toJSON` or inspect method, so that it sees the values as the logger has masked them. In the
 * wrapper, `this` is the copy or the logger's clone of it. The result is copied too, because it may hold a request.
 */
export function respectingMasks(method: CallableFunction, origin: Origin): CallableFunction {
  const { original, copyResult } = origin;
  return function (this: Properties, ...args: unknown[]): unknown {
    const standIn = standInFor(this, origin);
    let result: unknown;
    try {
      result = Reflect.apply(method, standIn, args);
    } catch {
      // The method needs private fields, or a hidden property that a clone lacks. The original has both, but no masks.
      if (isMasked(this, origin)) return this['message'];
      result = Reflect.apply(method, original, args);
    }
    // If the method returns its own object, print the properties instead of calling the method again.
    if (result === original || result === standIn) result = { ...standIn };
    return copyResult(result, this['message']);
  };
}

/**
 * Returns an object that has the copy's current values, and inherits from the original what was never copied. A
 * property that the logger has deleted is blank, so that it is not inherited.
 */
function standInFor(copy: Properties, { original, blanks }: Origin): object {
  return Object.create(original, { ...blanks, ...Object.getOwnPropertyDescriptors(copy) }) as object;
}

/** Returns true if the logger has replaced or deleted one of the copy's enumerable properties. */
function isMasked(copy: Properties, { printed }: Origin): boolean {
  return Object.entries(printed).some(([key, value]) => !Object.is(copy[key], value));
}
