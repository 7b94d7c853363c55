import diagnostics from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { createInterface } from 'node:readline';
import { inspect } from 'node:util';

import { ConnectorError } from '../../../lib';
import { cpuMs } from '../cpuMs';

/** The memory and CPU measurements that a child process under test regularly reports to its parent. */
export interface Vitals {
  readonly rssBytes: number;
  /** The memory used by the heap and by buffers. */
  readonly usedBytes: number;
  /** The longest time for which the event loop was blocked since the previous report, measured in CPU time. */
  readonly workMs: number;
  /** The size of the largest buffer that the process has tried to allocate since it started. */
  readonly largestBytes: number;
}

/** One line on stdout of a process under test. */
export type SubjectLine =
  | { readonly line: 'alive'; readonly vitals: Vitals }
  | { readonly line: 'read'; readonly port: number; readonly bytes: number }
  | { readonly line: 'failure'; readonly what: string }
  | { readonly line: 'done'; readonly result: unknown };

const ALIVE_MS = 200;
const TICK_MS = 20;

function print(line: SubjectLine): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

export function reportFailure(what: string, error?: unknown): void {
  print({ line: 'failure', what: error === undefined ? what : `${what}: ${inspect(error)}` });
}

/** The number of requests by outcome: `right` for a success, or else the error code. */
export type Outcomes = Record<string, number>;

/**
 * Runs `work` and resolves with its result, or with undefined if it rejects. Reports a failure if `work` takes longer
 * than `limitMs`, returns a result that fails `isRight`, or rejects with anything but a ConnectorError.
 */
export async function settled<T>(
  what: string,
  limitMs: number,
  work: () => Promise<T>,
  { outcomes, isRight = () => true }: { outcomes?: Outcomes; isRight?: (result: T) => boolean } = {},
): Promise<T | undefined> {
  const startMs = performance.now();
  const timer = setTimeout(() => reportFailure(`${what} has not settled within ${limitMs} ms`), limitMs);
  const note = (outcome: string): void => {
    if (outcomes) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  };
  try {
    const result = await work();
    if (!isRight(result)) reportFailure(`${what} resolved with ${JSON.stringify(result)}`);
    note('right');
    return result;
  } catch (error) {
    if (!ConnectorError.is(error)) reportFailure(`${what} rejected, but not with a ConnectorError`, error);
    note(ConnectorError.is(error) ? error.code : 'other');
    return undefined;
  } finally {
    clearTimeout(timer);
    const tookMs = performance.now() - startMs;
    if (tookMs > limitMs)
      reportFailure(`${what} settled after ${Math.round(tookMs)} ms, but the limit is ${limitMs}`);
  }
}

/** Whenever a client socket is closed, reports to the parent process how many bytes were read from that socket. */
function watchSockets(): void {
  diagnostics.subscribe('net.client.socket', (message) => {
    const { socket } = message as { readonly socket: Socket };
    let port = 0;
    socket.once('connect', () => (port = socket.localPort ?? 0));
    // Wrap `_destroy` instead of listening for 'close', because a socket's listeners are removed when the client
    // abandons the connection.
    const destroy = socket._destroy.bind(socket);
    socket._destroy = (error, callback) => {
      const done = (failure: Error | null): void => {
        if (port !== 0) print({ line: 'read', port, bytes: socket.bytesRead });
        callback(failure);
      };
      destroy(error, done as typeof callback);
    };
  });
}

let largestBytes = 0;

/** Tracks the largest buffer allocation. A response of a few bytes must not make the process allocate gigabytes. */
function watchBuffers(): void {
  for (const name of ['alloc', 'allocUnsafe', 'allocUnsafeSlow'] as const) {
    const original = Buffer[name].bind(Buffer) as (sizeBytes: number, ...rest: unknown[]) => Buffer;
    const counting = (sizeBytes: number, ...rest: unknown[]): Buffer => {
      largestBytes = Math.max(largestBytes, sizeBytes);
      return original(sizeBytes, ...rest);
    };
    Object.assign(Buffer, { [name]: counting });
  }
}

let workMs = 0;

function alive(): void {
  const { rss, heapUsed, arrayBuffers } = process.memoryUsage();
  print({
    line: 'alive',
    vitals: { rssBytes: rss, usedBytes: heapUsed + arrayBuffers, workMs, largestBytes },
  });
  workMs = 0;
}

function watchTime(): void {
  let lastMs = cpuMs();
  let aliveMs = 0;
  setInterval(() => {
    const nowMs = performance.now();
    const workedMs = cpuMs();
    workMs = Math.max(workMs, workedMs - lastMs);
    lastMs = workedMs;
    if (nowMs - aliveMs < ALIVE_MS) return;
    aliveMs = nowMs;
    alive();
  }, TICK_MS).unref();
}

/**
 * Lets the parent process control this process through a `SubjectProcess`. Each line on stdin names one of `commands`,
 * and the commands run one at a time. Their results, and regular memory and CPU measurements, go to stdout.
 *
 * After the line `end`, the process exits as soon as nothing keeps it alive. It exits immediately if stdin closes
 * before `end`, or if an error is not caught.
 */
export function runSubject(commands: Readonly<Record<string, () => Promise<unknown>>>): void {
  watchSockets();
  watchBuffers();
  watchTime();
  let isEnding = false;
  const input = createInterface({ input: process.stdin });
  let last = Promise.resolve();
  input.on('line', (name) => {
    last = last.then(async () => {
      if (name === 'end') {
        isEnding = true;
        input.close();
        process.stdin.destroy();
        return;
      }
      const result = await commands[name]?.();
      globalThis.gc?.();
      alive();
      print({ line: 'done', result: result ?? null });
    });
  });
  input.on('close', () => {
    if (!isEnding) process.exit(3);
  });
}
