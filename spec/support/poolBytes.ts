/** The memory that a small Buffer keeps alive. In newer releases of Node, that is a little more than `Buffer.poolSize`. */
export const POOL_BYTES = Buffer.allocUnsafe(1).buffer.byteLength;
