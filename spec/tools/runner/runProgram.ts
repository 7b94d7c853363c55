import { spawn, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';

/**
 * Runs a program, and then sends `endSignal` to any processes that it left running. Returns whether the program
 * succeeded.
 */
export async function runProgram(
  program: string,
  args: readonly string[],
  endSignal: NodeJS.Signals,
  options: SpawnOptions,
): Promise<boolean> {
  const hasGroups = process.platform !== 'win32';
  const child = spawn(program, args, {
    detached: hasGroups,
    stdio: ['ignore', 'inherit', 'inherit'],
    ...options,
  });
  const killAll = (): void => {
    try {
      if (child.pid !== undefined) process.kill(hasGroups ? -child.pid : child.pid, endSignal);
    } catch {
      // No process was left to kill.
    }
  };
  process.prependOnceListener('exit', killAll);
  await once(child, 'exit');
  process.off('exit', killAll);
  killAll();
  return child.exitCode === 0;
}
