/** How errors name a generator function that was given in place of a callback. */
export const GENERATOR = 'a generator function, whose body would never run';

/** Also true for an async generator function and, unlike `util.types.isGeneratorFunction`, for a bound one. */
export function isGeneratorFunction(value: unknown): boolean {
  return typeof value === 'function' && Object.prototype.toString.call(value).endsWith('GeneratorFunction]');
}
