import { setEnvironmentData, type Worker } from 'node:worker_threads';

import type { ConnectorError } from '../../common/errors';
import { errorText, shortened } from '../../common/errorText';
import type { Logger } from '../../common/logger';
import { wrongArguments } from '../../common/wrongArguments';
import { packError, unpackError } from './packedError';
import type { PackedMessages } from './packedMessages';
import { SharedProgress } from './SharedProgress';
import { startWorker } from './startWorker';
import { FLUSH_MS, SETUP_KEY, type Command, type Report, type ThreadSetup } from './threadMessages';
import { threadScript } from './threadScript';

const SLOW_LOAD_MS = 10_000;
/** How long the application's function has to react to an abort before its thread is terminated. */
const ABORT_GRACE_MS = 250;
/** How long `close` waits for a thread that should be exiting. Its `exit` listeners run in this time. */
const CLOSE_MS = 1_000;

export interface WorkThreadSettings {
  /** The file URL of the application's module, which the thread loads. */
  readonly url: string;
  readonly workerData: unknown;
  readonly logger: Logger;
}

export interface BatchResult {
  /** The error of the message at which the batch has stopped. Null if no message has failed. */
  readonly failure: { readonly error: unknown } | null;
  /** How long the thread has worked on the batch. Null if the thread has exited during the batch. */
  readonly durationMs: number | null;
}

/**
 * The state of a worker thread. It can change only to a state further down this list.
 *
 * - `loading`: the thread is loading the module.
 * - `ready`: the thread can run batches.
 * - `stopping`: the thread has been told to exit, so only a crash causes a warning.
 * - `exited`: the thread has ended.
 */
type State = 'loading' | 'ready' | 'stopping' | 'exited';

/** Controls one worker thread from its start to its exit. The thread runs one batch at a time. */
export class WorkThread {
  readonly progress = new SharedProgress();
  /** Resolves when loading has ended, with its error. A thread that is stopped before that has no error. */
  readonly loaded: Promise<ConnectorError | null>;
  #endLoad: (error: ConnectorError | null) => void = () => undefined;
  readonly #settings: WorkThreadSettings;
  readonly #worker: Worker;
  #state: State = 'loading';
  /** The uncaught error that has crashed the thread, or null. */
  #crash: { readonly error: unknown } | null = null;
  #endBatch: ((result: BatchResult) => void) | null = null;
  /** The streams that the thread has printed to. */
  readonly #outputs = new Set<NodeJS.WriteStream>();
  readonly #loadWarning: NodeJS.Timeout;
  #termination: NodeJS.Timeout | undefined;

  constructor(settings: WorkThreadSettings) {
    const { url, workerData, logger } = (this.#settings = settings);
    const { entry, options, loaders } = threadScript();
    this.loaded = new Promise((resolve) => (this.#endLoad = resolve));
    setEnvironmentData(SETUP_KEY, { url, loaders, memory: this.progress.memory } satisfies ThreadSetup);
    this.#worker = startWorker(entry, { ...options, workerData });
    this.#worker.on('message', (report: Report | null | undefined) => this.#onReport(report));
    this.#worker.on('error', (error) => (this.#crash ??= { error }));
    this.#worker.on('exit', (code) => this.#onExit(code));
    this.#loadWarning = setTimeout(() => {
      logger.warn(
        `forEachInThread has been loading ${url} for ${SLOW_LOAD_MS / 1000} s, and no message is ` +
          "processed until it has loaded. Check what the module's top level is waiting for",
      );
    }, SLOW_LOAD_MS);
  }

  get isReady(): boolean {
    return this.#state === 'ready';
  }

  /** The process's stdout and stderr, if the thread prints to them and their readers have fallen behind. */
  get fullOutputs(): NodeJS.WriteStream[] {
    return [...this.#outputs].filter(({ writableNeedDrain }) => writableNeedDrain);
  }

  /**
   * Sends a batch to the thread. Resolves when the thread reports that it is done with the batch, or when the thread
   * exits.
   */
  run(messages: PackedMessages, attempt: number): Promise<BatchResult> {
    this.progress.resetCounts();
    this.#worker.postMessage({ command: 'run', messages, attempt } satisfies Command, [
      messages.numbers.buffer,
      messages.bytes.buffer,
    ]);
    return new Promise((resolve) => (this.#endBatch = resolve));
  }

  /**
   * Aborts the signal of the message that the thread is processing. Terminates the thread if the batch does not end
   * within `ABORT_GRACE_MS`.
   */
  abort(reason: unknown): void {
    this.#post({ command: 'abort', reason: packError(reason) });
    this.#termination ??= setTimeout(() => this.#terminate(), ABORT_GRACE_MS);
  }

  /** Ends the thread. A thread that is stuck in native code cannot be stopped, and is abandoned. */
  async close(): Promise<void> {
    if (this.#state === 'exited') return;
    const { isReady } = this;
    if (isReady) this.#post({ command: 'end' });
    else this.#terminate();
    this.#state = 'stopping';
    let timer: NodeJS.Timeout | undefined;
    await new Promise((resolve) => {
      this.#worker.once('exit', resolve);
      timer = setTimeout(resolve, isReady ? FLUSH_MS + CLOSE_MS : CLOSE_MS);
    });
    clearTimeout(timer);
    this.#terminate();
    this.#worker.unref();
  }

  #post(command: Command): void {
    this.#worker.postMessage(command);
  }

  #terminate(): void {
    clearTimeout(this.#loadWarning);
    if (this.#state === 'exited') return;
    this.#state = 'stopping';
    void this.#worker.terminate();
  }

  /**
   * Handles a message from the thread. Unknown messages are ignored, because the application's module may post its own.
   */
  #onReport(report: Report | null | undefined): void {
    if (report?.report === 'output') {
      this.#outputs.add(process[report.to]);
      process[report.to].write(report.chunk, report.encoding);
    }
    if (report?.report === 'loaded') this.#loaded(report.error && { error: unpackError(report.error) });
    // Ignore a `done` report from a thread that is being terminated. If the batch counted as finished now, the loop
    // could send the next batch to the dying thread. The batch counts as finished when the thread exits.
    if (report?.report === 'done' && this.#state === 'ready')
      this.#finish({
        failure: report.error && { error: unpackError(report.error) },
        durationMs: report.durationMs,
      });
  }

  #onExit(code: number): void {
    const { url, logger } = this.#settings;
    const crash = this.#crash ?? { error: new Error(`the thread of ${url} has exited with code ${code}`) };
    const { isWorking } = this.progress;
    if (this.#state === 'loading') this.#loaded(crash);
    else if (this.#state === 'ready' && (!isWorking || this.#endBatch === null))
      logger.warn(`the thread of ${url} has ended between two messages, and will be replaced`, crash);
    else if (this.#state === 'stopping' && this.#crash !== null)
      logger.warn(
        `the thread of ${url} has crashed while it was ending, so its last writes may be lost`,
        crash,
      );
    this.#state = 'exited';
    this.#endLoad(null);
    this.#finish({ failure: isWorking ? crash : null, durationMs: null });
  }

  #loaded(failure: { readonly error: unknown } | null): void {
    if (this.#state !== 'loading') return;
    clearTimeout(this.#loadWarning);
    this.#state = 'ready';
    if (failure !== null) this.#terminate();
    this.#endLoad(failure && loadError(this.#settings.url, failure.error));
  }

  #finish(result: BatchResult): void {
    clearTimeout(this.#termination);
    this.#termination = undefined;
    this.#endBatch?.(result);
    this.#endBatch = null;
  }
}

function loadError(url: string, cause: unknown): ConnectorError {
  return wrongArguments([`forEachInThread cannot load ${url}: ${shortened(errorText(cause))}`], cause);
}
