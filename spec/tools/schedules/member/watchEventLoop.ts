import type * as Inspector from 'node:inspector';
import { Worker } from 'node:worker_threads';

/**
 * The event loop counts as blocked once a single turn has used this much CPU time. Unlike elapsed time, CPU time does
 * not grow when the machine is busy or the process is suspended. The longest healthy turn takes a fraction of this
 * limit.
 */
const SPIN_LIMIT_MS = 5_000;
const LOOK_MS = 250;
/** How many stack traces are sampled. A single sample may show only a helper of the busy loop, or Node's own code. */
const SAMPLES = 40;
const FRAMES = 12;

/** Node's own `setInterval`, saved before the simulation replaces it. */
const realSetInterval = setInterval;

interface Watch {
  /** A counter that a timer in the main thread increments. It stands still while the event loop is blocked. */
  readonly turns: Int32Array;
  readonly limitMs: number;
  readonly lookMs: number;
}

/**
 * Calls `onSpin` once if a busy loop blocks the event loop, and passes it the stack trace of the blocking code.
 * `onSpin` interrupts the blocking code, and must do all its work synchronously.
 */
export function watchEventLoop(onSpin: (stack: string) => void): void {
  const turns = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const samples: string[][] = [];
  realSetInterval(() => {
    Atomics.add(turns, 0, 1);
    samples.length = 0;
  }, LOOK_MS).unref();
  const sampleSpin = (): void => {
    if (samples.push(framesBelow(sampleSpin)) !== SAMPLES) return;
    onSpin(samples.reduce((deepest, one) => (one.length > deepest.length ? one : deepest)).join('\n'));
  };
  Object.assign(globalThis, { sampleSpin });
  // The worker thread gets its code as text, because this program is bundled into a single file.
  const program = `(${String(watchFromThread)})(require('node:worker_threads').workerData, require('node:inspector'))`;
  const workerData: Watch = { turns, limitMs: SPIN_LIMIT_MS, lookMs: LOOK_MS };
  new Worker(program, { eval: true, workerData, execArgv: [] }).unref();
}

/**
 * Returns the stack frames of the callers of `top`. Frames from outside the bundle, such as Node's own, are left out.
 */
function framesBelow(top: () => void): string[] {
  const limit = Error.stackTraceLimit;
  const trace = { stack: '' };
  Error.stackTraceLimit = FRAMES;
  Error.captureStackTrace(trace, top);
  Error.stackTraceLimit = limit;
  return trace.stack.split('\n').filter((line) => line.includes(__filename));
}

/**
 * Runs in a worker thread, and samples the main thread's stack while its event loop is blocked. Only the inspector can
 * run code in a thread that never returns to its event loop.
 */
function watchFromThread({ turns, limitMs, lookMs }: Watch, { Session }: typeof Inspector): void {
  let last = { turn: -1, usage: process.cpuUsage() };
  let session: Inspector.Session | undefined;
  const look = (): void => {
    const turn = Atomics.load(turns, 0);
    if (turn !== last.turn) last = { turn, usage: process.cpuUsage() };
    if (process.cpuUsage(last.usage).user < limitMs * 1000) {
      setTimeout(look, lookMs);
      return;
    }
    if (session === undefined) (session = new Session()).connectToMainThread();
    session.post('Runtime.evaluate', { expression: 'sampleSpin()' });
    setTimeout(look, 5);
  };
  look();
}
