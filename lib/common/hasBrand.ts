/**
 * Returns true if the value is an object with this property. With a symbol from `Symbol.for`, that recognizes objects
 * from any copy or entry point of this package, which `instanceof` does not.
 */
export function hasBrand(value: unknown, brand: symbol): boolean {
  return typeof value === 'object' && value !== null && brand in value;
}
