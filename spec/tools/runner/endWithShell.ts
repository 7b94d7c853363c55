/**
 * Sends SIGTERM to this process when its parent shell has exited. The npm scripts preload this file, because npm
 * forwards SIGTERM only to the shell that runs a script. Some shells, such as Debian's, then exit and leave their child
 * process running. Starting each script with "exec" would also solve this, but Windows has no such command.
 */
const POLL_MS = 200;

const shell = process.ppid;
const timer = setInterval(() => {
  if (process.ppid === shell) return;
  clearInterval(timer);
  process.kill(process.pid, 'SIGTERM');
}, POLL_MS).unref();
