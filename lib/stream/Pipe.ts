import { errorMonitor } from 'node:events';
import { Writable, type Readable } from 'node:stream';

interface PipeListener {
  /** Called if the destination fails, or closes without having finished. */
  readonly onFailure: () => void;
  /**
   * Called when the destination is unpiped. `lastWrite` resolves once it has written its last message. If that write
   * fails, `onFailure` is called instead.
   */
  readonly onUnpipe: (lastWrite: Promise<void>) => void;
}

/**
 * Connects a `Readable` to one destination, so that the destination gets a message only when it has written the last
 * one, and watches how its writes end.
 */
export class Pipe {
  /**
   * What the `Readable` must be piped to. That is a gate if the destination would buffer messages. A destination with
   * `highWaterMark: 1` gets no gate, which would cost a quarter of the speed.
   */
  readonly inlet: NodeJS.WritableStream;
  readonly #source: Readable;
  readonly #destination: NodeJS.WritableStream;
  readonly #listener: PipeListener;

  constructor(source: Readable, destination: NodeJS.WritableStream, listener: PipeListener) {
    this.inlet = buffersWrites(destination) ? gateTo(destination) : destination;
    this.#source = source;
    this.#destination = destination;
    this.#listener = listener;
    // Unlike a listener for `error`, this one does not count as handling the error.
    destination.on(errorMonitor, this.#fail).on('close', this.#fail).on('finish', this.#unpipe);
    this.inlet.on('unpipe', this.#unpiped);
    this.#forward('pipe');
  }

  readonly #fail = (): void => {
    this.#listener.onFailure();
    this.#unpipe();
  };

  readonly #unpipe = (): void => void this.#source.unpipe(this.inlet);

  readonly #unpiped = (source: unknown): void => {
    if (source !== this.#source) return;
    this.inlet.off('unpipe', this.#unpiped);
    // Wait a tick, because a write that unpipes and ends synchronously is followed by no `drain`.
    this.#listener.onUnpipe(new Promise((resolve) => process.nextTick(() => this.#afterLastWrite(resolve))));
    this.#forward('unpipe');
  };

  /** Stops watching the destination and calls back, as soon as no write is pending or has failed. */
  #afterLastWrite(callback: () => void): void {
    const destination = this.#destination;
    const written = (): void => {
      destination.off(errorMonitor, this.#fail).off('close', this.#fail).off('finish', this.#unpipe);
      destination.off('finish', written);
      this.inlet.off('drain', written);
      callback();
    };
    const { writableLength = 0, errored } = this.inlet as Partial<Writable>;
    if (this.#source.destroyed || (writableLength === 0 && !errored)) {
      written();
      return;
    }
    this.inlet.on('drain', written);
    // A destination that has been ended emits no `drain`.
    destination.on('finish', written);
  }

  /** Node emits the events of a pipe only on the gate, if there is one. */
  #forward(event: 'pipe' | 'unpipe'): void {
    if (this.inlet !== this.#destination) this.#destination.emit(event, this.#source);
  }
}

/** Avoids `instanceof`, which is false for the streams of the package `readable-stream`. */
function buffersWrites(destination: NodeJS.WritableStream): destination is Writable {
  return ((destination as Partial<Writable>).writableHighWaterMark ?? 0) > 1;
}

/** Returns a `Writable` that passes each message on, and accepts the next when the destination has written it. */
function gateTo(destination: Writable): Writable {
  const gate = new Writable({
    objectMode: true,
    highWaterMark: 1,
    write(message, _, next) {
      destination.write(message, (error) => {
        // The destination emits its error itself. The gate stays shut, so that the message does not count as processed.
        if (!error) next();
      });
    },
    final(next) {
      destination.end();
      next();
    },
  });
  // The gate fails only if `destination.write` throws, for example because the destination does not take objects.
  return gate.on('error', (error) => destination.destroy(error));
}
