/** Thrown when the code under test fails a case. */
export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure';
}

/** Throws unless the condition holds. */
export function must(condition: boolean, what: () => string): asserts condition {
  if (!condition) throw new FuzzFailure(what());
}
