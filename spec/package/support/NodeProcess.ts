import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

import { WAIT_LIMIT_MS, waitFor, withDeadline } from '../../support/waitFor';

/** Put this before a program's absolute path. Like PM2, it survives unhandled rejections, and keeps the process alive. */
export const LIKE_PM2 = [
  '-e',
  `process.on('unhandledRejection', () => {});
   setInterval(() => {}, 1_000);
   import(process.argv[1]);`,
];

/** A program that runs in a user's project. */
export class NodeProcess implements AsyncDisposable {
  readonly child: ChildProcess;
  readonly #closed: Promise<unknown>;
  #output = '';

  constructor(args: readonly string[], cwd: string) {
    const env = { ...process.env, PORT: '0' }; // kubernetes.ts listens on any free port
    this.child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#closed = once(this.child, 'close');
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on('data', (data) => (this.#output += String(data)));
    }
  }

  /** Stdout and stderr so far. */
  get output(): string {
    return this.#output;
  }

  async untilPrinted(text: string): Promise<void> {
    await waitFor(() => this.#output.includes(text), {
      description: `"${text}"`,
      details: () => this.#output,
    });
  }

  /** Waits until the program has ended. */
  async exitCode(): Promise<number | null> {
    await withDeadline(this.#closed, WAIT_LIMIT_MS, 'the end of the program');
    return this.child.exitCode;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGKILL');
    await this.#closed;
  }
}
