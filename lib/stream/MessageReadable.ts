import { Readable } from 'node:stream';

/**
 * Makes a loop over messages available as a Node stream. It requests a message only when its reader does, because a
 * request means that the last message has been processed. `Readable.from` and any `highWaterMark` above 0 would request
 * messages ahead. That would gain nothing, since fetched messages are already in memory.
 */
export class MessageReadable extends Readable {
  readonly #loop: AsyncIterableIterator<unknown>;
  /** The reader has requested a message and not received one yet. */
  #hasRequested = false;

  constructor(loop: AsyncIterableIterator<unknown>) {
    super({ objectMode: true, highWaterMark: 0 });
    this.#loop = loop;
  }

  override _read(): void {
    this.#hasRequested = true;
    this.#loop.next().then(
      ({ value, done }) => {
        // After destroy() the loop ends as well. A pipeline must not take that for the end of the messages.
        if (this.destroyed) return;
        this.#hasRequested = done === true;
        this.push(done === true ? null : value);
      },
      (error: unknown) => this.destroy(error as Error),
    );
  }

  /** Ends the loop. The message in progress does not count as processed. */
  override _destroy(error: Error | null, callback: (error?: Error | null) => void): void {
    void this.#loop.return?.();
    callback(error);
  }

  /**
   * A `readable` listener may read one message per call instead of reading until there is none. Because nothing is read
   * ahead, Node would not call it again.
   */
  override emit(event: string | symbol, ...args: unknown[]): boolean {
    const isHeard = super.emit(event, ...args);
    if (event === 'readable' && this.readableLength === 0 && !this.#hasRequested && !this.destroyed) {
      process.nextTick(() => this.emit('readable'));
    }
    return isHeard;
  }
}
