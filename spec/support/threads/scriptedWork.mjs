/**
 * A message handler for specs of `forEachInThread`. The value of each message names a function in `ACTIONS` to run,
 * optionally with an argument, as in "compute 50".
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { threadId, workerData } from 'node:worker_threads';

const { channel, memory, loading } = workerData;
const gate = new Int32Array(memory);
const calls = new BroadcastChannel(channel);
calls.unref();

/** Blocks the thread, as a computation would, until the spec calls `ThreadProbe.openGate` or `isOver` returns true. */
function waitAtGate(isOver = () => false) {
  while (Atomics.load(gate, 0) === 0 && !isOver()) Atomics.wait(gate, 0, 0, 5);
}

const load = Atomics.add(loading.count, 0, 1) + 1;
if (load <= Atomics.load(loading.failsUpTo, 0)) {
  const connecting = Promise.reject(new Error('the database is down'));
  if (Atomics.load(loading.failsLate, 0) === 0) await connecting;
}
if (Atomics.load(loading.isBlocked, 0) === 1) waitAtGate();

const ACTIONS = {
  block: () => waitAtGate(),
  compute: (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(ms)),
  fail(times, { attempt }) {
    if (attempt <= Number(times ?? Infinity))
      throw Object.assign(new RangeError('broken', { cause: new Error('deeper') }), { code: 'E_BROKEN' });
  },
  exit(times, { attempt }) {
    if (attempt <= Number(times ?? Infinity)) process.exit(7);
  },
  exitLater: () => void setTimeout(() => process.exit(8), 20),
  leaveTimer: () => void sleep(600_000),
  crash: () => sleep(1).then(() => new Promise(() => setTimeout(() => JSON.parse('{')))),
  /** Blocks until the spec has written to the FIFO `file`. Node cannot terminate a thread during this native call. */
  readFifo: (file) => readFileSync(file),
  print: (bytes) => process.stdout.write('x'.repeat(Number(bytes))),
  printAndBlock() {
    console.error('first');
    process.stderr.write(Buffer.from('second\n'));
    waitAtGate();
  },
  blockUntilAborted(_, { signal }) {
    waitAtGate(() => signal.aborted);
    calls.postMessage({ aborted: signal.reason?.code });
  },
  awaitAbort: (_, { signal }) =>
    sleep(600_000, null, { signal }).finally(() => calls.postMessage({ aborted: signal.reason?.code })),
};

export default function ({ partition, offset, value }, context) {
  calls.postMessage({ partition, offset, attempt: context.attempt, threadId, atMs: Date.now() });
  const [action, argument] = value.toString().split(' ');
  return ACTIONS[action]?.(argument, context);
}
