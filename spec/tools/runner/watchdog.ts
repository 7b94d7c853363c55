import { Worker } from 'node:worker_threads';

/**
 * The source code of a watchdog that kills this process when a test hangs. It runs in a worker thread, because an
 * endless loop in a test blocks all timers on the main thread, including jest's own timeouts.
 */
const PROGRAM = `
  let timer;
  require('node:worker_threads').parentPort.on('message', (watch) => {
    clearTimeout(timer);
    if (watch === null) return;
    timer = setTimeout(() => {
      try {
        require('node:fs').writeSync(2, watch.text);
      } finally {
        process.kill(process.pid, 'SIGKILL');
      }
    }, watch.limitMs);
  });`;

const thread = new Worker(PROGRAM, { eval: true, execArgv: [] });
thread.unref();

/**
 * Kills this process unless `watch` or `stopWatching` is called within `limitMs`. Jest then fails the spec file, and
 * starts a new worker.
 */
export function watch(what: string, limitMs: number): void {
  thread.postMessage({ limitMs, text: `\nEnded after ${limitMs / 1000} s without progress: ${what}\n` });
}

export function stopWatching(): void {
  thread.postMessage(null);
}
