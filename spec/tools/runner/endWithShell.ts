/**
 * Imported by npm scripts ahead of their program, which it sends SIGTERM when the shell that started it has ended. npm
 * passes SIGTERM on to its shell only, and some shells, such as Debian's, end without their child. "exec" in the script
 * would replace the shell, but there is no such command on Windows.
 */
const POLL_MS = 200;

const shell = process.ppid;
const timer = setInterval(() => {
  if (process.ppid === shell) return;
  clearInterval(timer);
  process.kill(process.pid, 'SIGTERM');
}, POLL_MS).unref();
