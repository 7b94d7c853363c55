import type { PackedError } from './packedError';
import type { PackedMessages } from './packedMessages';

/**
 * The key of the `ThreadSetup` in a thread's environment data. `workerData` belongs to the application, and a message
 * could go to a preload's listener instead of ours.
 */
export const SETUP_KEY = 'zookeeper-consumer-connector:thread';

export interface ThreadSetup {
  /** The application's module. */
  readonly url: string;
  /** The modules whose `register` function must be called first. */
  readonly loaders: readonly string[];
  readonly memory: SharedArrayBuffer;
}

/**
 * The messages that the main thread posts to the worker thread, once it has loaded. `run` is posted only after the
 * previous batch is reported as `done`.
 */
export type Command =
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
