// `Buffer` is imported because the global `Buffer` is a getter, which would be called on every use.
import { Buffer } from 'node:buffer';

import { copyInto } from '../compression/copies';
import { NO_BYTES, SetBytes } from './SetBytes';

/** A message that the application keeps holds its whole block in memory. This is the size of Node 20's buffer pool. */
const BLOCK_BYTES = 8 * 1024;

/**
 * Owns the block that holds small decompressed record batches, one after another. They then need no Buffer, `SetBytes`
 * and `DecompressedSet` of their own, which would cost more than decompressing them. A block is never overwritten, and
 * like Node's buffer pool, it does not count towards the memory limit.
 */
export class SmallBatches {
  /** All cursors share a block, because with live traffic, each would fill only a little of its own. */
  static readonly shared = new SmallBatches();

  #block = NO_BYTES;
  #usedBytes = 0;

  /** The block that holds the batch that was added last. */
  get block(): SetBytes {
    return this.#block;
  }

  /** Copies a batch of at most `MAX_LENT_BYTES` into the block, and returns its position there. */
  add(batch: Buffer): number {
    // A block that the application has detached has the length 0, so it is replaced too.
    if (this.#usedBytes + batch.length >= this.#block.bytes.length) {
      this.#block = new SetBytes(Buffer.allocUnsafeSlow(BLOCK_BYTES));
      this.#usedBytes = 0;
    }
    const at = this.#usedBytes;
    copyInto(this.#block.bytes, batch, at);
    this.#usedBytes += batch.length;
    return at;
  }
}
