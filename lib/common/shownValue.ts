import { types } from 'node:util';

import { excerpt } from './excerpt';

/**
 * Formats any value with its type for an error message, such as `"abc" (string)`, `NaN (number)` or `null`. Never
 * throws.
 */
export function shownValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return `${excerpt(value)} (string)`;
    case 'bigint':
      return `${value}n (bigint)`;
    case 'number':
    case 'boolean':
    case 'symbol':
      return `${String(value)} (${typeof value})`;
    case 'undefined':
      return 'undefined';
    case 'function':
      return 'a function';
    case 'object':
      return value === null ? 'null' : shownObject(value);
  }
}

/** Describes a secret value without showing it: `a string of 12 characters (hidden)`. */
export function hiddenValue(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === 'string') return `a string of ${value.length} characters (hidden)`;
  if (Array.isArray(value)) return 'an array (hidden)';
  return typeof value === 'object' ? 'an object (hidden)' : `a ${typeof value} (hidden)`;
}

/** Converts any value to text without shortening it, using JSON for objects. Never throws. */
export function wholeText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return String(value);
  return jsonOf(value) ?? '';
}

function shownObject(value: object): string {
  // Handle an invalid Date separately, because `JSON.stringify` would show it as null.
  if (types.isDate(value) && Number.isNaN(value.getTime())) return 'an invalid Date';
  const json = jsonOf(value);
  if (json === undefined) return 'an object';
  const shown = json.length > 80 ? `${json.slice(0, 80)}...` : json;
  return `${shown} (${Array.isArray(value) ? 'array' : 'object'})`;
}

function jsonOf(value: object): string | undefined {
  try {
    const json: unknown = JSON.stringify(value);
    return typeof json === 'string' ? json : undefined;
  } catch {
    // The value is circular, contains a bigint, or has a `toJSON` method that throws.
    return undefined;
  }
}
