import { spawn } from 'node:child_process';

export interface CommandOptions {
  /** Lines to write to the program's stdin, which is then closed. */
  readonly input?: readonly string[];
  /** The program is killed after this time. Default: 30,000. */
  readonly timeoutMs?: number;
  /**
   * The classpath of a Java program. It is passed in the environment variable CLASSPATH, because error messages list
   * all arguments, and a classpath would make them very long.
   */
  readonly classpath?: string;
}

export interface CommandResult {
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs an external program until it exits. If the exit code is not 0, rejects with an error that contains the output.
 */
export async function runCommand(
  file: string,
  args: readonly string[],
  { input = [], timeoutMs = 30_000, classpath }: CommandOptions = {},
): Promise<CommandResult> {
  const env = classpath === undefined ? process.env : { ...process.env, CLASSPATH: classpath };
  const child = spawn(file, args, { stdio: 'pipe', env, timeout: timeoutMs, killSignal: 'SIGKILL' });
  const stop = (): void => void child.kill('SIGKILL');
  process.once('exit', stop);
  const output = { stdout: '', stderr: '' };
  child.stdout.on('data', (chunk: Buffer) => (output.stdout += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (output.stderr += chunk.toString()));
  // The program may exit before it has read everything. Its exit code shows whether that is an error.
  child.stdin.on('error', () => undefined);
  child.stdin.end(input.map((line) => `${line}\n`).join(''));
  try {
    const end = await new Promise<string>((resolve, reject) => {
      child.on('error', reject);
      child.on('close', (code, signal) => resolve(signal ?? String(code)));
    });
    if (end === '0') return output;
    throw new Error(`"${[file, ...args].join(' ')}" ended with ${end}:\n${output.stdout}${output.stderr}`);
  } finally {
    process.off('exit', stop);
  }
}
