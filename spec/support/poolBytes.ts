/**
 * The size of Node's shared Buffer pool, all of which stays in memory as long as one small Buffer from it is alive. In
 * newer releases of Node, the pool is a little larger than `Buffer.poolSize`.
 */
export const POOL_BYTES = Buffer.allocUnsafe(1).buffer.byteLength;
