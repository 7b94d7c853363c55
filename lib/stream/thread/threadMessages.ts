import type { PackedError } from './packedError';
import type { PackedMessages } from './packedMessages';

/**
 * The messages that the main thread posts to the worker thread. `load` comes first, and `run` is posted only after the
 * previous batch is reported as `done`.
 */
export type Command =
  | { readonly command: 'load'; readonly url: string; readonly memory: SharedArrayBuffer }
  | { readonly command: 'run'; readonly messages: PackedMessages; readonly attempt: number }
  | { readonly command: 'abort'; readonly reason: PackedError }
  | { readonly command: 'end' };

/**
 * The messages that the worker thread posts to the main thread. The number of finished messages is not posted, but kept
 * in `SharedProgress`.
 */
export type Report =
  | {
      readonly report: 'output';
      readonly to: 'stdout' | 'stderr';
      readonly chunk: string | Uint8Array;
      readonly encoding: BufferEncoding;
    }
  | { readonly report: 'loaded'; readonly error: PackedError | null }
  | { readonly report: 'done'; readonly error: PackedError | null; readonly durationMs: number };

/**
 * Once a batch has run for this long, the worker thread starts none of its remaining messages. This keeps one partition
 * from delaying the stream's other partitions.
 */
export const MAX_BATCH_MS = 100;

/** At the end of the loop, how long the module's pending writes and timers may keep the thread alive. */
export const FLUSH_MS = 750;
