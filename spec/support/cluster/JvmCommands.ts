import { withDeadline } from '../waitFor';
import { JavaProcess, type JavaProcessOptions } from './JavaProcess';

interface PendingResponse {
  readonly resolve: (items: string[]) => void;
  readonly reject: (error: Error) => void;
}

/**
 * A JVM that receives commands as lines on its stdin, one at a time.
 * It responds to each command with any number of "> item ..." lines, then one "> ok ..." or "> failed ..." line.
 */
export class JvmCommands {
  readonly #jvm: JavaProcess;
  /** The name of the JVM in error messages. */
  readonly #what: string;
  /** The promise callbacks of the command that is waiting for its response, or null if no command is running. */
  #pending: PendingResponse | null = null;
  /** The items that have arrived so far in response to the pending command. */
  #items: string[] = [];
  /**
   * Resolves when the most recently queued command has succeeded or failed. The next command waits for this promise.
   */
  #last: Promise<unknown> = Promise.resolve();

  constructor(what: string, options: Omit<JavaProcessOptions, 'onLine'>) {
    this.#what = what;
    this.#jvm = new JavaProcess({ ...options, onLine: (line) => this.#receive(line) });
  }

  get pid(): number {
    return this.#jvm.pid;
  }

  /** Resolves with the exit code or signal when the JVM has ended for any reason. */
  get ended(): Promise<string> {
    return this.#jvm.exited;
  }

  logTail(): string {
    return this.#jvm.logTail();
  }

  /** Waits for the JVM to start, which it announces by printing "> ok" before it has received any command. */
  async started(timeoutMs: number): Promise<void> {
    await this.#ask(null, timeoutMs);
  }

  /**
   * Sends a command once the previous command has finished, and resolves with the items of the response. The first line
   * of `lines` is the command, and any further lines are its input.
   */
  command(lines: string, timeoutMs: number): Promise<string[]> {
    return this.#ask(lines, timeoutMs);
  }

  /** Ends the JVM by closing its stdin, and kills it if it does not exit. */
  async end(): Promise<void> {
    await this.#jvm.stop();
  }

  #ask(lines: string | null, timeoutMs: number): Promise<string[]> {
    const response = this.#last.then(async () => {
      const name = lines?.split('\n', 1)[0] ?? 'start';
      try {
        return await withDeadline(this.#next(lines), timeoutMs, name);
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        throw new Error(`${this.#what} failed at "${name}": ${reason}\n${this.logTail()}`, { cause: error });
      }
    });
    this.#last = response.catch(() => undefined);
    return response;
  }

  async #next(lines: string | null): Promise<string[]> {
    if (this.#jvm.hasExited) throw new Error('the JVM is not running');
    if (this.#pending !== null) throw new Error('the previous command is still running');
    const response = new Promise<string[]>((resolve, reject) => {
      this.#pending = { resolve, reject };
    });
    if (lines !== null) this.#jvm.writeLine(lines);
    const ended = this.#jvm.exited.then((how) => {
      throw new Error(`the JVM ended with ${how}`);
    });
    return Promise.race([response, ended]);
  }

  #receive(line: string): boolean {
    const [, kind, text = ''] = /^> (item|ok|failed) ?(.*)$/s.exec(line) ?? [];
    if (kind === undefined) return false;
    if (kind === 'item') {
      this.#items.push(text);
      return true;
    }
    const items = this.#items;
    const pending = this.#pending;
    this.#items = [];
    this.#pending = null;
    if (kind === 'ok') pending?.resolve(items);
    else pending?.reject(new Error(text));
    return true;
  }
}
