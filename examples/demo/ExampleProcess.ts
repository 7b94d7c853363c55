import { spawn, type ChildProcessByStdio } from 'node:child_process';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

const EXAMPLES = path.resolve(__dirname, '..');

/** An example in a separate process, as if it were started from a shell. */
export class ExampleProcess {
  /** The lines printed so far. */
  readonly stdout: string[] = [];
  readonly stderr: string[] = [];
  /** The exit code, or the signal that ended the process. */
  readonly exited: Promise<number | NodeJS.Signals>;
  readonly #child: ChildProcessByStdio<null, Readable, Readable>;

  /** `file` is the name of an example, such as "batches.ts". */
  constructor(file: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    const command = ['--require', require.resolve('tsx/cjs'), path.join(EXAMPLES, file), ...args];
    this.#child = spawn(process.execPath, command, {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...process.env, ...env },
    }) as ChildProcessByStdio<null, Readable, Readable>;
    const kill = (): void => void this.#child.kill('SIGKILL');
    process.once('exit', kill);
    this.#child.once('close', () => process.off('exit', kill));
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.stdout.push(line));
    createInterface({ input: this.#child.stderr }).on('line', (line) => this.stderr.push(line));
    this.exited = new Promise((resolve, reject) => {
      this.#child.on('error', reject);
      this.#child.on('close', (code, signal) => resolve(code ?? signal ?? -1));
    });
    this.exited.catch(() => undefined); // callers that await `exited` still get the error
  }

  get hasExited(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  /** Like Ctrl-C, but with a message, because on Windows any signal would kill the process. Resolves like `end`. */
  shutDown(): Promise<number | NodeJS.Signals> {
    this.#child.send('shutdown', () => undefined); // it may have exited already
    return this.exited;
  }

  /** Sends the signal, and resolves with the exit code or signal when the process has ended. */
  end(signal: NodeJS.Signals): Promise<number | NodeJS.Signals> {
    this.#child.kill(signal);
    return this.exited;
  }
}
