import type { Znode } from './sessionTypes';

/**
 * Keeps each znode that was read with a watch, until that watch fires. Its data is never older than the last response
 * that the client has received, to any request:
 *
 * - On one connection, a server sends the event of a change before any response that it gives after the change.
 * - The client calls `forget` as it reads the event, before it reads the next frame. Waiting for `onWatch` would not do:
 *   that call is deferred, so a response in the same chunk overtakes it.
 * - An entry exists from the moment of its request, so an event right behind the response removes it, too.
 * - The client calls `clear` when the connection ends, so nothing depends on how the next server restores watches.
 *
 * A deleted znode leaves nothing behind. Its deletion uses up the watch, and a read that fails sets none.
 */
export class ZnodeCache {
  readonly #reads = new Map<string, Promise<Znode>>();

  get(path: string, readAndWatch: () => Promise<Znode>): Promise<Znode> {
    const known = this.#reads.get(path);
    if (known) return known;
    const reading = readAndWatch();
    this.#reads.set(path, reading);
    reading.catch(() => this.forget(path));
    return reading;
  }

  forget(path: string): void {
    this.#reads.delete(path);
  }

  clear(): void {
    this.#reads.clear();
  }
}
