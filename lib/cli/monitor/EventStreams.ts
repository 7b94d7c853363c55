import type { Writable } from 'node:stream';

import type { Board } from './Board';
import { STATUS_INTERVAL_MS, type Events } from './views';

const MAX_STREAMS = 200;
/** A page that has not taken an event after this time loses its connection. It reconnects when it runs again. */
const STUCK_MS = 60_000;
/** Tells browsers how many milliseconds to wait before they reconnect. */
const PREAMBLE = 'retry: 2000\n\n';

interface Stream {
  readonly output: Writable;
  /** Null for the list of groups. */
  readonly group: string | null;
  /** Whether it has yet to get the latest view. */
  isBehind: boolean;
  /** Runs while events wait to be taken. */
  deadline: NodeJS.Timeout | null;
}

/**
 * Sends the board to pages, as server-sent events. Each view is encoded once per round. Nothing queues up for a slow page:
 * it gets the latest view when it has taken the one before.
 */
export class EventStreams {
  readonly #board: Board;
  readonly #streams = new Set<Stream>();
  /** The views of this round. */
  readonly #encoded = new Map<string | null, Buffer>();
  readonly #pulse = setInterval(() => this.#sendAll(), STATUS_INTERVAL_MS);

  constructor(board: Board) {
    this.#board = board;
  }

  get isFull(): boolean {
    return this.#streams.size >= MAX_STREAMS;
  }

  /** Returns the function to call when the connection has closed. */
  open(output: Writable, group: string | null): () => void {
    const stream: Stream = { output, group, isBehind: true, deadline: null };
    this.#streams.add(stream);
    output.write(PREAMBLE);
    this.#send(stream);
    return () => this.#drop(stream);
  }

  /** @param hasFigures - false after a failed round, which changes only the status */
  publish(hasFigures: boolean): void {
    if (hasFigures) {
      this.#encoded.clear();
      for (const stream of this.#streams) stream.isBehind = true;
    }
    this.#sendAll();
  }

  close(): void {
    clearInterval(this.#pulse);
    for (const stream of this.#streams) this.#drop(stream);
  }

  #sendAll(): void {
    for (const stream of this.#streams) this.#send(stream);
  }

  #send(stream: Stream): void {
    if (stream.deadline !== null || !this.#streams.has(stream)) return;
    const status = encode('status', this.#board.status());
    const view = stream.isBehind ? this.#viewOf(stream.group) : null;
    stream.isBehind = false;
    const deadline = setTimeout(() => this.#drop(stream), STUCK_MS);
    stream.deadline = deadline;
    if (view !== null) stream.output.write(status);
    stream.output.write(view ?? status, () => {
      clearTimeout(deadline);
      stream.deadline = null;
      if (stream.isBehind) this.#send(stream);
    });
  }

  #viewOf(group: string | null): Buffer | null {
    const known = this.#encoded.get(group);
    if (known !== undefined) return known;
    const view = group === null ? this.#board.groupsView() : this.#board.groupView(group);
    if (view === null) return null;
    const event = encode(group === null ? 'groups' : 'group', view);
    // A request can name any number of groups that do not exist.
    if (!('exists' in view) || view.exists) this.#encoded.set(group, event);
    return event;
  }

  #drop(stream: Stream): void {
    clearTimeout(stream.deadline ?? undefined);
    this.#streams.delete(stream);
    stream.output.destroy();
  }
}

/** JSON has no line breaks, so a name cannot end the event. */
function encode<Name extends keyof Events>(name: Name, data: Events[Name]): Buffer {
  return Buffer.from(`event: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
}
