type ViewClass = new (buffer: ArrayBufferLike, byteOffset: number, length: number) => Buffer;

/** The class behind Node's Buffers. Its constructor is several times as fast as `subarray`. Other runtimes lack it. */
const View = (Buffer as { readonly [Symbol.species]?: ViewClass })[Symbol.species];

export const bufferOver: (buffer: ArrayBufferLike, byteOffset: number, length: number) => Buffer =
  View === undefined || View === Buffer || View.prototype !== Buffer.prototype
    ? (buffer, byteOffset, length) => Buffer.from(buffer, byteOffset, length)
    : (buffer, byteOffset, length) => new View(buffer, byteOffset, length);
