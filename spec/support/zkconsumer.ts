import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { PassThrough, Readable, type Writable } from 'node:stream';

import { runCommandLine } from '../../lib/cli/runCommandLine';

/** Admin options with a timeout that is long enough for a busy machine, for specs that do not test the timeout. */
export const LONG_TIMEOUT = { timeoutMs: 120_000, logger: null } as const;

/** Removes progress lines, which end like "(3 s)". Any command may print them if the machine is busy enough. */
export function withoutProgress(stderr: string): string {
  return stderr.replace(/^[a-z].* \(\d+ s\)\n/gm, '');
}

export interface Printed {
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunningCommand extends Printed {
  readonly exited: Promise<number>;
  /** Interrupts the command as Ctrl-C does, and resolves with its exit code. */
  stop(): Promise<number>;
}

/** Starts the `zkconsumer` CLI in this process. If `line` is a string, it is split into arguments at each space. */
export function startZkconsumer(
  line: string | readonly string[],
  options: { isTTY?: boolean; columns?: number; stdin?: Readable; stdout?: Writable } = {},
): RunningCommand {
  const args = typeof line === 'string' ? line.split(' ') : line;
  const limit =
    args[0] === 'consume' || args.includes('--timeout') ? [] : ['--timeout', String(LONG_TIMEOUT.timeoutMs)];
  const printed = { stdout: '', stderr: '' };
  const output = (name: keyof Printed): Writable =>
    Object.assign(new PassThrough({ encoding: 'utf8' }), {
      isTTY: options.isTTY,
      columns: options.columns ?? 0,
    }).on('data', (text: string) => (printed[name] += name === 'stderr' ? withoutProgress(text) : text));
  const stopping = new AbortController();
  const streams = {
    stdin: options.stdin ?? Readable.from([]),
    stdout: options.stdout ?? output('stdout'),
    stderr: output('stderr'),
  };
  const exited = runCommandLine([...args, ...limit], streams, stopping.signal).finally(
    () => new Promise(setImmediate),
  );
  const stop = (): Promise<number> => {
    stopping.abort();
    return exited;
  };
  return Object.assign(printed, { exited, stop });
}

/** Runs a `zkconsumer` command to completion, and returns its exit code and output. */
export async function zkconsumer(
  ...args: Parameters<typeof startZkconsumer>
): Promise<Printed & { readonly code: number }> {
  const running = startZkconsumer(...args);
  return { code: await running.exited, stdout: running.stdout, stderr: running.stderr };
}

/** Writes `settings` to a temporary file, and runs a `zkconsumer` command with that file as `--command-config`. */
export async function zkconsumerWith(settings: object, line: string): ReturnType<typeof zkconsumer> {
  const folder = await mkdtemp(path.join(tmpdir(), 'command-config-'));
  try {
    const file = path.join(folder, 'client.properties');
    await writeFile(
      file,
      Object.entries(settings).map(([name, value]) => `${name}=${String(value)}\n`),
    );
    return await zkconsumer([...line.split(' '), '--command-config', file]);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Returns the rows that `export-offsets` has printed, without the comments that give their log ids. */
export function exportedRows({ stdout }: Printed): string {
  return stdout.replace(/^#.*\n/gm, '');
}

/** Parses a printed table into one object per row, keyed by the column titles. */
export function rowsOf(table: string): Record<string, string>[] {
  const [titles = [], ...rows] = table
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/));
  return rows.map((cells) => Object.fromEntries(titles.map((title, n) => [title, cells[n] ?? ''])));
}

/** Parses `stdout` as a table. For each row, returns the cells in the columns named by `titles`, joined by spaces. */
export function columnsOf({ stdout }: Printed, ...titles: readonly string[]): string[] {
  return rowsOf(stdout).map((row) => titles.map((title) => row[title]).join(' '));
}

/** `expect.stringContaining`, typed as a string so that it can be a field of an expected object. */
export function containing(text: string): string {
  return expect.stringContaining(text) as string;
}
