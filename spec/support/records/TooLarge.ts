/** Thrown by a decompressor if its output would exceed the `maxBytes` that the caller passed. */
export class TooLarge extends Error {
  override readonly name = 'TooLarge';
}
