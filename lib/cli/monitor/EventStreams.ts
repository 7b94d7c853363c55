import type { Writable } from 'node:stream';

import type { MonitorState } from './MonitorState';
import { STATUS_INTERVAL_MS, type Events } from './views';

const MAX_STREAMS = 200;
/**
 * A browser that has not read an event within this time is disconnected. If its tab was only suspended, it reconnects
 * when the tab wakes up.
 */
const STUCK_MS = 60_000;
/** Tells browsers how many milliseconds to wait before they reconnect. */
const PREAMBLE = 'retry: 2000\n\n';

interface Stream {
  readonly output: Writable;
  /** The group that the browser is showing, or null for the list of all groups. */
  readonly group: string | null;
  /** True if this browser has not yet been sent the latest data for the page that it shows. */
  isBehind: boolean;
  /** The timer that disconnects a stuck browser. It is set while a write is pending, and null otherwise. */
  deadline: NodeJS.Timeout | null;
}

/**
 * Sends the monitor's data to browsers as server-sent events. Each update is encoded once, and shared by all browsers
 * that show the same page. Updates are not queued for a slow browser. When such a browser is ready for more, it gets
 * only the latest update.
 */
export class EventStreams {
  readonly #state: MonitorState;
  readonly #streams = new Set<Stream>();
  /** A cache of encoded events with the latest data, keyed by group name. The key null is for the list of groups. */
  readonly #encoded = new Map<string | null, Buffer>();
  readonly #pulse = setInterval(() => this.#sendAll(), STATUS_INTERVAL_MS);

  constructor(state: MonitorState) {
    this.#state = state;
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
   * Notifies all browsers after an attempt to read the cluster.
   *
   * @param hasFigures - false if the attempt failed. Browsers then get a `status` event, but no new data about groups.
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
    const status = encode('status', this.#state.status());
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
    const view = group === null ? this.#state.groupsView() : this.#state.groupView(group);
    if (view === null) return null;
    const event = encode(group === null ? 'groups' : 'group', view);
    // Do not cache the event for a group that does not exist. Clients could otherwise grow the cache without limit by
    // requesting made-up names.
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
