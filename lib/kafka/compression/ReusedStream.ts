import type { Transform } from 'node:stream';
import type { ZlibOptions, ZlibReset } from 'node:zlib';

import { Library } from './Library';

/** What differs between the codecs. */
export interface ZlibCodec {
  readonly createStream: (options: ZlibOptions) => Transform;
  /** Compresses a word for the self-test. */
  readonly compress: (word: string) => Buffer;
  /** The flush mode that marks the end of the input. */
  readonly finish: number;
}

/**
 * A stream with two internal members. They are undocumented, but Node keeps them because packages such as minizlib,
 * which npm uses, depend on them.
 */
interface SyncStream extends Transform, ZlibReset {
  _handle: { close(): void };
  /**
   * Decompresses synchronously, as `gunzipSync` does. As side effects, it adds an 'error' listener, closes the handle,
   * and sets `_handle` to null.
   */
  _processChunk(input: Buffer, flush: number): Buffer;
}

type Decode = (compressed: Buffer) => Buffer;

/**
 * A decompressing stream of node:zlib that stays open. Functions such as `gunzipSync` create a stream for each call,
 * which takes longer than decompressing a small batch.
 */
export class ReusedStream {
  /** The maximum output size. From its first use on, the stream keeps a buffer of this size. */
  readonly maxBytes: number;
  readonly #library: Library<Decode>;

  constructor(job: string, maxBytes: number, codec: ZlibCodec) {
    this.maxBytes = maxBytes;
    this.#library = new Library('a reusable stream of node:zlib', job, () => open(codec, maxBytes));
  }

  /**
   * Returns a view that is valid only until the next call. Returns null if the stream rejects the data, if the output
   * exceeds `maxBytes`, or if the runtime cannot reuse a stream.
   */
  decode(compressed: Buffer): Buffer | null {
    try {
      return this.#library.get()?.(compressed) ?? null;
    } catch {
      this.#library.forget();
      return null;
    }
  }
}

/** Throws unless the stream works twice in a row. */
function open({ createStream, compress, finish }: ZlibCodec, maxBytes: number): Decode {
  const stream = createStream({ chunkSize: maxBytes + 1, maxOutputLength: maxBytes }) as SyncStream;
  const handle = stream._handle;
  handle.close = () => undefined;
  const decode: Decode = (compressed) => {
    const output = stream._processChunk(compressed, finish);
    stream._handle = handle;
    stream.removeAllListeners('error').reset();
    return output;
  };
  for (const probe of ['first', 'second']) {
    if (String(decode(compress(probe))) !== probe) throw new Error('it returns wrong bytes');
  }
  return decode;
}
