/** What an error asks for in place of a generator function. */
export const NO_GENERATOR = 'a plain or async function (the body of a generator function would never run)';

/** Also true for an async generator function and, unlike `util.types.isGeneratorFunction`, for a bound one. */
export function isGeneratorFunction(value: unknown): boolean {
  return typeof value === 'function' && Object.prototype.toString.call(value).endsWith('GeneratorFunction]');
}
