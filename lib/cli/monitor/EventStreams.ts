import type { Writable } from 'node:stream';

import type { Board } from './Board';
import { STATUS_INTERVAL_MS, type Events } from './views';

const MAX_STREAMS = 200;
/** A browser that has not read an event within this time is disconnected. It reconnects when its tab runs again. */
const STUCK_MS = 60_000;
/** Tells browsers how many milliseconds to wait before they reconnect. */
const PREAMBLE = 'retry: 2000\n\n';

interface Stream {
  readonly output: Writable;
  /** The group that the browser is showing, or null for the list of all groups. */
  readonly group: string | null;
  /** True if the latest view has not been sent to this browser yet. */
  isBehind: boolean;
  /** The timer that disconnects a stuck browser. It is set while a write is pending, and null otherwise. */
  deadline: NodeJS.Timeout | null;
}

/**
 * Sends updates to browsers as server-sent events. Each view is encoded once per poll. Nothing is queued for a slow
 * browser: when it has read one update, it gets the latest one.
 */
export class EventStreams {
  readonly #board: Board;
  readonly #streams = new Set<Stream>();
  /** The encoded views of the current poll, keyed by group name (null for the list of groups). */
  readonly #encoded = new Map<string | null, Buffer>();
  readonly #pulse = setInterval(() => this.#sendAll(), STATUS_INTERVAL_MS);

  constructor(board: Board) {
    this.#board = board;
  }

  get isFull(): boolean {
    return this.#streams.size >= MAX_STREAMS;
  }

  /** Starts sending events to a browser. Returns a function that must be called when the connection closes. */
  open(output: Writable, group: string | null): () => void {
    const stream: Stream = { output, group, isBehind: true, deadline: null };
    this.#streams.add(stream);
    output.write(PREAMBLE);
    this.#send(stream);
    return () => this.#drop(stream);
  }

  /**
   * Sends the result of a poll to all browsers.
   *
   * @param hasFigures - false if the poll failed, in which case only the status is sent
   */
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
    // Cache only groups that exist, because requests can name any number of groups that do not.
    if (!('exists' in view) || view.exists) this.#encoded.set(group, event);
    return event;
  }

  #drop(stream: Stream): void {
    clearTimeout(stream.deadline ?? undefined);
    this.#streams.delete(stream);
    stream.output.destroy();
  }
}

/** Encodes a server-sent event. JSON escapes line breaks, so a group's name cannot end the event early. */
function encode<Name extends keyof Events>(name: Name, data: Events[Name]): Buffer {
  return Buffer.from(`event: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
}
