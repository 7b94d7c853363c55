import { readFileSync } from 'node:fs';

/**
 * Whether a process is running. A zombie, which has exited but has not been reaped by its parent, counts as not
 * running.
 */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  try {
    // The file reads "pid (name) state ...", where the name may contain any character. The states Z and X mean exited.
    return !/\) [ZX] [^)]*$/.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    // Without /proc, a zombie cannot be detected, so assume that the process is running.
    return true;
  }
}
