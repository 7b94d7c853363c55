import type * as Inspector from 'node:inspector';
import { Worker } from 'node:worker_threads';

/** Processor time, so a busy machine or a stalled process does not count. The longest healthy turn takes a fraction of it. */
const SPIN_LIMIT_MS = 5_000;
const LOOK_MS = 250;
/** A single stack may show only a helper of the loop, or Node's own code. */
const SAMPLES = 40;
const FRAMES = 12;

/** Taken before it is replaced. */
const realSetInterval = setInterval;

interface Watch {
  /** Counts turns of the event loop. */
  readonly turns: Int32Array;
  readonly limitMs: number;
  readonly lookMs: number;
}

/**
 * Calls `onSpin` once if the event loop no longer turns, with the stack of the code that runs instead. The call interrupts that
 * code, so it must do its work synchronously.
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
  // As text, because the program is a bundle of one file.
  const program = `(${String(watchFromThread)})(require('node:worker_threads').workerData, require('node:inspector'))`;
  const workerData: Watch = { turns, limitMs: SPIN_LIMIT_MS, lookMs: LOOK_MS };
  new Worker(program, { eval: true, workerData, execArgv: [] }).unref();
}

/** Those in the program's own file. */
function framesBelow(top: () => void): string[] {
  const limit = Error.stackTraceLimit;
  const trace = { stack: '' };
  Error.stackTraceLimit = FRAMES;
  Error.captureStackTrace(trace, top);
  Error.stackTraceLimit = limit;
  return trace.stack.split('\n').filter((line) => line.includes(__filename));
}

/** Only the inspector can run code in a thread that never returns to its event loop. */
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
