import { Worker } from 'node:worker_threads';

/** Runs in a thread, because an endless loop also stops the timers with which jest ends a test. */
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

/** Kills this process unless another call comes in time. Jest then fails the file, and starts a new worker. */
export function watch(what: string, limitMs: number): void {
  thread.postMessage({ limitMs, text: `\nEnded after ${limitMs / 1000} s without progress: ${what}\n` });
}

export function stopWatching(): void {
  thread.postMessage(null);
}
