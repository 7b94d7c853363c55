export const NO_GENERATOR = 'a plain or async function (the body of a generator function would never run)';

/** Unlike `util.types.isGeneratorFunction`, this also recognizes a bound function. */
export function isGenerator(value: unknown): boolean {
  return Object.prototype.toString.call(value).endsWith('GeneratorFunction]');
}
