type ViewClass = new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Buffer;

/**
 * Node's internal Buffer class, whose constructor creates a view several times faster than `subarray` does. Runtimes
 * other than Node do not have this class.
 */
const View = (Buffer as { readonly [Symbol.species]?: ViewClass })[Symbol.species];

export const bufferOver: (buffer: ArrayBufferLike, byteOffset: number, length: number) => Buffer =
  View === undefined || View === Buffer || View.prototype !== Buffer.prototype
    ? (buffer, byteOffset, length) => Buffer.from(buffer, byteOffset, length)
    : (buffer, byteOffset, length) => new View(buffer, byteOffset, length);
