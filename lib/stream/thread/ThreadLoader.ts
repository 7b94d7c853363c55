import { backoff } from '../../common/backoff';
import { delay } from '../../common/delay';
import { errorText } from '../../common/errorText';
import { wrongArguments } from '../../common/wrongArguments';
import { RETRY_BACKOFF } from '../forEach/Retries';
import { WorkThread, type WorkThreadSettings } from './WorkThread';

/** Provides a loop with a thread that has loaded the application's module, and replaces that thread when it has died. */
export class ThreadLoader {
  readonly #settings: WorkThreadSettings;
  readonly #retries: number;
  readonly #closing = new AbortController();
  #thread: WorkThread | null = null;
  #isLoading = false;
  /** How many threads in a row have ended without starting a message, during the load or after it. */
  #unusedCount = 0;

  constructor(settings: WorkThreadSettings, retries: number) {
    this.#settings = settings;
    this.#retries = retries;
  }

  /** The thread, if it can run a batch. */
  get thread(): WorkThread | null {
    return this.#thread?.isReady === true ? this.#thread : null;
  }

  /** The module's URL while `load` is running, otherwise null. */
  get loadingModule(): string | null {
    return this.#isLoading ? this.#settings.url : null;
  }

  /**
   * Starts a thread, and resolves when it has loaded the module. If the first thread cannot load it, the module is
   * probably wrong. Later failures are retried, since something that the module connects to may be down for a moment.
   *
   * @throws ConnectorError CONFIG_INVALID
   */
  async load(): Promise<void> {
    const { signal } = this.#closing;
    const retries = this.#thread === null ? 0 : this.#retries;
    this.#isLoading = true;
    try {
      for (let failures = 1; ; failures += 1) {
        this.#unusedCount = this.#thread?.progress.hasStarted === false ? this.#unusedCount + 1 : 0;
        if (this.#unusedCount > 0) await delay(backoff(this.#unusedCount - 1, RETRY_BACKOFF), signal);
        if (signal.aborted) return;
        this.#thread = startThread(this.#settings);
        const error = await this.#thread.loaded;
        if (error === null) return;
        if (failures > retries) throw error;
        const text = `${error.message}. The module has loaded before, so a new thread will try again`;
        this.#settings.logger.warn(text, { error });
      }
    } finally {
      this.#isLoading = false;
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#thread?.close();
  }
}

function startThread(settings: WorkThreadSettings): WorkThread {
  try {
    return new WorkThread(settings);
  } catch (cause) {
    const isOfData = (cause as Partial<Error>).name === 'DataCloneError';
    const what = isOfData ? 'cannot pass workerData to its thread' : 'cannot start a thread';
    throw wrongArguments([`forEachInThread ${what}: ${errorText(cause)}`]);
  }
}
