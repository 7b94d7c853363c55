import { Readable } from 'node:stream';

import { wrongArguments } from '../common/wrongArguments';
import type { LoopSettings } from './Loop';
import { Pipe } from './Pipe';
import { refuseReadAhead } from './readAhead';

/**
 * Wraps a message iterator in a Node `Readable` that never reads ahead.
 *
 * Taking a message from the iterator marks the previous one as processed. So a message may be taken only when the
 * application requests it. That rules out `Readable.from` and any `highWaterMark` above 0. Reading ahead would gain
 * nothing anyway, since fetched messages are already in memory.
 */
export class MessageReadable extends Readable {
  readonly #loop: AsyncIterableIterator<unknown>;
  readonly #settings: LoopSettings;
  /** True if the consumer of this `Readable` has requested a message and has not received it yet. */
  #hasRequested = false;
  /** True if `emit` has already scheduled its extra `readable` event for the latest message. */
  #hasRepeated = false;
  readonly #pipes = new Map<NodeJS.WritableStream, Pipe>();
  /** Resolves when the destinations that were unpiped have written the last message. Null if there are none. */
  #lastWrites: Promise<unknown> | null = null;

  constructor(loop: AsyncIterableIterator<unknown>, settings: LoopSettings) {
    super({ objectMode: true, highWaterMark: 0 });
    this.#loop = loop;
    this.#settings = settings;
  }

  /** Generator stages and operators such as `map` iterate, and hide the stages that follow them. */
  override [Symbol.asyncIterator](): ReturnType<Readable['iterator']> {
    return this.iterator();
  }

  override iterator(...options: Parameters<Readable['iterator']>): ReturnType<Readable['iterator']> {
    return this.#settings.commitsAutomatically ? refuseReadAhead() : super.iterator(...options);
  }

  override _read(): void {
    this.#hasRequested = true;
    this.#hasRepeated = false;
    const next = this.#lastWrites?.then(() => this.#loop.next()) ?? this.#loop.next();
    this.#lastWrites = null;
    next.then(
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

  /** Takes the next message only when the destination has written the last one, even if it is unpiped meanwhile. */
  override pipe<T extends NodeJS.WritableStream>(destination: T, options?: { end?: boolean | undefined }): T {
    // A destination that is also readable reports a write as done when it has only passed the message on.
    if (this.#settings.commitsAutomatically && 'read' in destination) refuseReadAhead();
    if (this.readableAborted)
      throw wrongArguments([
        'this Readable is destroyed, as after a failed write; pipe a new stream.toReadable()',
      ]);
    // A destination that has already closed or ended would emit no further event.
    if ((destination as Partial<NodeJS.WritableStream>).writable === false) {
      this.#fail();
      return destination;
    }
    const pipe = new Pipe(this, destination, {
      onFailure: () => this.#fail(),
      onUnpipe: (lastWrite) => {
        this.#pipes.delete(destination);
        this.#lastWrites = Promise.all([this.#lastWrites, lastWrite]);
      },
    });
    this.#pipes.set(destination, pipe);
    super.pipe(pipe.inlet, options);
    return destination;
  }

  override unpipe(destination?: NodeJS.WritableStream): this {
    return super.unpipe(destination && (this.#pipes.get(destination)?.inlet ?? destination));
  }

  /** Reading on would mark the unwritten message as processed. */
  #fail(): void {
    if (this.destroyed) return;
    this.#settings.logger.warn(
      'a destination of toReadable() has failed or closed, so the Readable is destroyed. A new one goes on with the ' +
        'first unwritten message',
    );
    this.destroy();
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
