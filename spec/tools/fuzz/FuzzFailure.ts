/** Thrown when the code under test fails a case. */
export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure';
}

/** Fails the fuzz case unless `condition` holds. `what` returns the failure message. */
export function must(condition: boolean, what: () => string): asserts condition {
  if (!condition) throw new FuzzFailure(what());
}
