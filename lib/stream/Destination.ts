import { errorMonitor } from 'node:events';
import type { Readable, Writable } from 'node:stream';

/** What a destination reports to the `Readable` that writes to it. */
export interface DestinationListener {
  readonly onWriteStarted: () => void;
  /** Called for writes that have succeeded, and for those that were abandoned. */
  readonly onWritesEnded: (count: number) => void;
  /** Called if the stream fails, or closes without having finished. */
  readonly onFailure: () => void;
  readonly onUnpipe: (destination: Destination) => void;
  /** Called when the stream is unpiped and has no running write, not even an abandoned one. */
  readonly onGone: (destination: Destination) => void;
}

interface DestinationOptions {
  /** The option `end` of `pipe`. */
  readonly endsWithSource: boolean;
  /** If true, a write that is pending at `unpipe` still counts until it calls back. Otherwise it is abandoned. */
  readonly outlastsUnpipe: boolean;
}

/** A stream that a `Readable` is piped to. It gets each message of the `Readable`, and reports how each write ends. */
export class Destination {
  readonly stream: NodeJS.WritableStream;
  readonly #source: Readable;
  readonly #options: DestinationOptions;
  readonly #listener: DestinationListener;
  /** Streams that are not built on Node's or on `readable-stream`, such as JSONStream, never call back. */
  readonly #callsBack: boolean;
  #isPiped = true;
  #pendingWrites = 0;
  /** Unlike `#pendingWrites`, this includes the writes that were abandoned. */
  #runningWrites = 0;

  constructor(
    source: Readable,
    stream: NodeJS.WritableStream,
    options: DestinationOptions,
    listener: DestinationListener,
  ) {
    this.stream = stream;
    this.#source = source;
    this.#options = options;
    this.#listener = listener;
    this.#callsBack = 'writableHighWaterMark' in stream;
    // Unlike a listener for `error`, this one does not count as handling the error.
    stream.on(errorMonitor, this.#fail).on('close', this.#fail).on('finish', this.unpipe);
    source.on('data', this.#write).on('end', this.#end);
    if (source.readableEnded) process.nextTick(this.#end);
  }

  readonly unpipe = (): void => {
    if (!this.#isPiped) return;
    this.#isPiped = false;
    this.#source.off('data', this.#write).off('end', this.#end);
    this.stream.off('finish', this.unpipe);
    this.#listener.onUnpipe(this);
    this.#endWrites(this.#options.outlastsUnpipe ? 0 : this.#pendingWrites);
    this.stream.emit('unpipe', this.#source);
  };

  readonly #write = (message: unknown): void => {
    const stream = this.stream as Writable;
    this.#pendingWrites += 1;
    this.#runningWrites += 1;
    this.#listener.onWriteStarted();
    if (this.#callsBack) {
      try {
        stream.write(message, this.#written);
      } catch (error) {
        // The stream may not take objects, or its own `_write` has thrown.
        stream.destroy(error as Error);
      }
    } else if ((stream.write(message) as unknown) === false) stream.once('drain', this.#written);
    else process.nextTick(this.#written);
  };

  readonly #written = (error?: Error | null): void => {
    if (error) this.#fail();
    if (this.#runningWrites === 0) return;
    this.#runningWrites -= 1;
    this.#endWrites(Math.min(1, this.#pendingWrites));
  };

  readonly #fail = (): void => {
    this.#runningWrites = 0;
    this.#listener.onFailure();
    this.unpipe();
    this.#endWrites(this.#pendingWrites);
  };

  readonly #end = (): void => {
    this.unpipe();
    if (this.#options.endsWithSource) this.stream.end();
  };

  #endWrites(count: number): void {
    this.#pendingWrites -= count;
    if (!this.#isPiped && this.#runningWrites === 0) {
      this.stream.off(errorMonitor, this.#fail).off('close', this.#fail);
      this.#listener.onGone(this);
    }
    if (count > 0) this.#listener.onWritesEnded(count);
  }
}
