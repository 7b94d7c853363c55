import type { KafkaStream, MessageWindow, WindowOptions } from '../../../../lib/common/types';
import { forEachWindow } from '../../../../lib/stream/window/forEachWindow';

/** The longest period, which all but never ends during a test. */
export const LONG_PERIOD_MS = 2 ** 31 - 1;

interface Call {
  readonly window: MessageWindow<unknown, unknown>;
  readonly signal: AbortSignal;
  /** "partition@offset" of each message that was read. */
  readonly seen: string[];
  isRead: boolean;
  /** Resolves the call, or rejects it with the error. It takes effect once the window has been read. */
  readonly finish: (error?: Error) => void;
}

/** A loop of `forEachWindow` that reads each window to its end, and finishes it when the spec says. */
export class WindowSink {
  readonly calls: Call[] = [];
  /** Resolves with "ended", or with the loop's error. */
  readonly outcome: Promise<unknown>;

  constructor(stream: KafkaStream<unknown, unknown>, options: WindowOptions = { periodMs: LONG_PERIOD_MS }) {
    const loop = forEachWindow(stream, (window, { signal }) => this.#save(window, signal), options);
    this.outcome = loop.then(
      () => 'ended',
      (error: unknown) => error,
    );
  }

  get last(): Call {
    const call = this.calls.at(-1);
    if (call === undefined) throw new Error('no window has begun');
    return call;
  }

  get seen(): string[][] {
    return this.calls.map(({ seen }) => seen);
  }

  async #save(window: MessageWindow<unknown, unknown>, signal: AbortSignal): Promise<void> {
    let finish: Call['finish'] = () => undefined;
    const finished = new Promise<Error | undefined>((resolve) => (finish = resolve));
    const call: Call = { window, signal, seen: [], isRead: false, finish };
    this.calls.push(call);
    for await (const { partition, messages } of window.batches())
      call.seen.push(...messages.map(({ offset }) => `${partition}@${offset}`));
    call.isRead = true;
    const error = await finished;
    if (error !== undefined) throw error;
  }
}
