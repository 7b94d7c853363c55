import { Readable } from 'node:stream';

/**
 * Wraps a loop over messages in a Node `Readable`. It takes a message from the loop only when its consumer requests
 * one, because taking a message marks the previous one as processed. `Readable.from` and any `highWaterMark` above 0
 * would read ahead. Reading ahead would gain nothing anyway, since fetched messages are already in memory.
 */
export class MessageReadable extends Readable {
  readonly #loop: AsyncIterableIterator<unknown>;
  /** True if the consumer of this `Readable` has requested a message and has not received it yet. */
  #hasRequested = false;

  constructor(loop: AsyncIterableIterator<unknown>) {
    super({ objectMode: true, highWaterMark: 0 });
    this.#loop = loop;
  }

  override _read(): void {
    this.#hasRequested = true;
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

  /** Ends the loop. The message that was delivered last is not marked as processed. */
  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    void this.#loop.return?.();
    callback(error);
  }

  /**
   * Works around `readable` listeners that read only one message per event. Node would never call such a listener
   * again, because this stream fills its buffer only on request. So if a listener has emptied the buffer without
   * requesting another message, `readable` is emitted again.
   */
  override emit(event: string | symbol, ...args: unknown[]): boolean {
    const isHeard = super.emit(event, ...args);
    if (event === 'readable' && this.readableLength === 0 && !this.#hasRequested && !this.destroyed) {
      process.nextTick(() => this.emit('readable'));
    }
    return isHeard;
  }
}
