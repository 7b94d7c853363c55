import { spawn, spawnSync, type ChildProcessByStdio } from 'node:child_process';
import { once } from 'node:events';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';

/** How much of a process's output is kept: the end, which usually contains the error. */
const OUTPUT_LIMIT = 200_000;
/** How long the pipes of an ended process may stay open, since a process outside its group may hold them. */
const PIPES_LIMIT_MS = 500;

const IS_WINDOWS = process.platform === 'win32';

/** How a process ended; `text` is for messages. */
export interface Exit {
  readonly code: number | null;
  readonly text: string;
}

/**
 * A process that can be killed together with everything it has started: by its process group, or on Windows by its
 * process tree.
 */
export class CommandRun {
  /** All processes that are still running. */
  static readonly #running = new Set<CommandRun>();

  /** Resolves when the process has ended and the rest of its group has been killed. */
  readonly exited: Promise<Exit>;
  readonly #child: ChildProcessByStdio<null, Readable, Readable>;
  /** The end of stdout and stderr. */
  #output = '';
  #hasEnded = false;

  /** `env` is added to the environment of this process. */
  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#child = spawn(command, args, {
      detached: !IS_WINDOWS,
      // On Windows, npm is a batch file, which needs a shell.
      shell: IS_WINDOWS && command === 'npm',
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.#output = (this.#output + text).slice(-OUTPUT_LIMIT);
      });
    }
    CommandRun.#running.add(this);
    this.exited = this.#untilEnd();
  }

  /** Kills all processes that are still running. */
  static killAll(): void {
    for (const run of CommandRun.#running) run.kill();
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get output(): string {
    return this.#output;
  }

  /** Kills the whole group immediately. */
  kill(): void {
    const { pid } = this.#child;
    if (pid === undefined) return;
    if (IS_WINDOWS) {
      spawnSync('taskkill', ['/pid', String(pid), '/t', '/f']);
      return;
    }
    try {
      process.kill(-pid, 'SIGKILL');
    } catch (error) {
      // The group has already ended; some systems report that as EPERM.
      if (!['ESRCH', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    }
  }

  /** Kills the group after this time; the returned function cancels that. */
  killAfter(timeoutMs: number, onKill: () => void): () => void {
    const timer = setTimeout(() => {
      onKill();
      this.kill();
    }, timeoutMs);
    return () => {
      clearTimeout(timer);
    };
  }

  async #untilEnd(): Promise<Exit> {
    const closed = once(this.#child, 'close').catch(() => undefined);
    try {
      const [code, signal] = (await once(this.#child, 'exit')) as [number | null, NodeJS.Signals | null];
      this.kill();
      await Promise.race([closed, delay(PIPES_LIMIT_MS, undefined, { ref: false })]);
      return { code, text: signal === null ? `exit code ${code}` : `signal ${signal}` };
    } catch (error) {
      return { code: null, text: error instanceof Error ? error.message : String(error) };
    } finally {
      this.#hasEnded = true;
      CommandRun.#running.delete(this);
    }
  }
}
