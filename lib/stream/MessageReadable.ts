import { Readable, Writable } from 'node:stream';

/**
 * Wraps a message iterator in a Node `Readable` that never reads ahead.
 *
 * Taking a message from the iterator marks the previous one as processed. So a message may be taken only when the
 * application requests it. That rules out `Readable.from` and any `highWaterMark` above 0. Reading ahead would gain
 * nothing anyway, since fetched messages are already in memory.
 */
export class MessageReadable extends Readable {
  readonly #loop: AsyncIterableIterator<unknown>;
  /** True if the consumer of this `Readable` has requested a message and has not received it yet. */
  #hasRequested = false;
  /** True if `emit` has already scheduled its extra `readable` event for the latest message. */
  #hasRepeated = false;
  /** For each destination that would buffer messages, the gate that is piped to in its place. */
  readonly #gates = new Map<NodeJS.WritableStream, Writable>();

  constructor(loop: AsyncIterableIterator<unknown>) {
    super({ objectMode: true, highWaterMark: 0 });
    this.#loop = loop;
  }

  override _read(): void {
    this.#hasRequested = true;
    this.#hasRepeated = false;
    this.#loop.next().then(
      ({ value, done }) => {
        // Do not signal the end of the data (`push(null)`) if the loop has ended because of destroy(). A pipeline would
        // wrongly conclude that it has read all messages.
        if (this.destroyed) return;
        this.#hasRequested = done === true;
        this.push(done === true ? null : value);
      },
      (error: unknown) => this.destroy(error as Error),
    );
  }

  /**
   * Takes the next message only when the destination has written the last one. A destination with `highWaterMark: 1`
   * sees to that itself. It gets no gate, which would cost a quarter of the speed.
   */
  override pipe<T extends NodeJS.WritableStream>(destination: T, options?: { end?: boolean | undefined }): T {
    if (!buffersWrites(destination)) return super.pipe(destination, options);
    const gate = gateTo(destination);
    this.#gates.set(destination, gate);
    // Node ends the pipe and emits its events for the gate only, so do the same for the destination.
    const unpipe = (): void => void this.unpipe(gate);
    destination.once('finish', unpipe).once('close', unpipe);
    gate.once('unpipe', () => {
      this.#gates.delete(destination);
      destination.off('finish', unpipe).off('close', unpipe);
      destination.emit('unpipe', this);
    });
    destination.emit('pipe', this);
    super.pipe(gate, options);
    return destination;
  }

  override unpipe(destination?: NodeJS.WritableStream): this {
    return super.unpipe(destination && (this.#gates.get(destination) ?? destination));
  }

  /** Ends the loop. The message that was delivered last is not marked as processed. */
  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    void this.#loop.return?.();
    callback(error);
  }

  /**
   * Emits `readable` once more if a listener has emptied the buffer without requesting another message. That happens
   * when a listener calls `read()` only once per event. This stream never reads ahead, so without the extra event, the
   * listener would never be called again.
   *
   * There is at most one extra event per message. A listener may be busy or gone, and repeating the event until it
   * reads would block the event loop for ever.
   */
  override emit(event: string | symbol, ...args: unknown[]): boolean {
    const isHeard = super.emit(event, ...args);
    if (event !== 'readable' || this.#hasRepeated) return isHeard;
    if (this.readableLength === 0 && !this.#hasRequested && !this.destroyed) {
      this.#hasRepeated = true;
      process.nextTick(() => this.emit('readable'));
    }
    return isHeard;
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
