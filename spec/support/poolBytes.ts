/**
 * The size of Node's shared Buffer pool. A single small Buffer that was allocated from the pool keeps this many bytes
 * in memory. In newer releases of Node, the pool is a little larger than `Buffer.poolSize`.
 */
export const POOL_BYTES = Buffer.allocUnsafe(1).buffer.byteLength;
