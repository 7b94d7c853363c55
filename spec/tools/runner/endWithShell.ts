/**
 * Sends SIGTERM to this process when its parent shell has exited. npm scripts import this file before their program,
 * because npm forwards SIGTERM only to its shell, and some shells, such as Debian's, exit without ending their child.
 * "exec" in the script would avoid the shell, but Windows has no such command.
 */
const POLL_MS = 200;

const shell = process.ppid;
const timer = setInterval(() => {
  if (process.ppid === shell) return;
  clearInterval(timer);
  process.kill(process.pid, 'SIGTERM');
}, POLL_MS).unref();
