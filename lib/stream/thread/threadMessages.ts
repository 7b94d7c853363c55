import type { PackedError } from './packedError';
import type { PackedMessages } from './packedMessages';

/** What the main thread posts. `load` comes first, and `run` only when the previous batch is `done`. */
export type Command =
  | { readonly command: 'load'; readonly url: string; readonly memory: SharedArrayBuffer }
  | { readonly command: 'run'; readonly messages: PackedMessages; readonly attempt: number }
  | { readonly command: 'abort'; readonly reason: PackedError }
  | { readonly command: 'end' };

/** What the worker thread posts. `SharedProgress` says how many messages of a batch are finished. */
export type Report =
  | {
      readonly report: 'output';
      readonly to: 'stdout' | 'stderr';
      readonly chunk: string | Uint8Array;
      readonly encoding: BufferEncoding;
    }
  | { readonly report: 'loaded'; readonly error: PackedError | null }
  | { readonly report: 'done'; readonly error: PackedError | null; readonly durationMs: number };

/** No further message of a batch starts after this time, so that the other partitions of the stream get their turns. */
export const MAX_BATCH_MS = 100;
