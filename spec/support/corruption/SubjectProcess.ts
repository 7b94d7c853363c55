import path from 'node:path';
import { performance } from 'node:perf_hooks';

import { LineProcess } from '../LineProcess';
import { waitFor } from '../waitFor';
import type { CorruptionLog } from './CorruptionLog';
import type { SubjectLine, Vitals } from './subject';

/** Node.js flags for the child process under test. Its heap is limited, so that a memory leak soon crashes it. */
const FLAGS = ['--expose-gc', '--max-old-space-size=256', '--require', 'tsx/cjs'];
const MIB = 1024 * 1024;
/** The child process counts as hung if it sends no measurements for this long. It normally sends them every 200 ms. */
const MAX_SILENCE_MS = 30_000;
const MAX_WORK_MS = 1000;
const MAX_MS_WITHOUT_PROGRESS = 90_000;

/** Memory limits for the process under test: the size of a single buffer, and the growth of its RSS. */
export interface SubjectLimits {
  readonly largestBytes: number;
  readonly growthBytes: number;
}

/**
 * Runs and monitors the process under test: a child process whose script receives corrupted server responses. If the
 * child crashes, hangs, reports a failure or exceeds a limit, any method that is waiting for it throws an error that
 * lists the most recent corrupted responses.
 */
export class SubjectProcess implements AsyncDisposable {
  readonly #process: LineProcess;
  readonly #logs: readonly CorruptionLog[];
  readonly #limits: SubjectLimits;
  readonly #failures: string[] = [];
  readonly #results: unknown[] = [];
  #aliveMs = Infinity;
  /** The baseline: the measurements from before the first corrupted response. */
  #base: Vitals | null = null;
  #peak: Vitals = { rssBytes: 0, usedBytes: 0, workMs: 0, largestBytes: 0 };
  #last: Vitals = this.#peak;

  constructor(script: string, options: unknown, logs: readonly CorruptionLog[], limits: SubjectLimits) {
    this.#logs = logs;
    this.#limits = limits;
    this.#process = new LineProcess({
      command: process.execPath,
      args: [...FLAGS, path.join(__dirname, script), JSON.stringify(options)],
      onLine: (line) => {
        this.#receive(line);
        return true;
      },
    });
  }

  /**
   * The peak measurements, and the memory usage before and after the run. `largestBytes` is in bytes, and the other
   * memory figures are in MiB.
   */
  get figures(): Readonly<Record<string, number>> {
    const mib = (bytes: number): number => Math.round(bytes / MIB);
    return {
      rss: mib(this.#peak.rssBytes),
      rssBefore: mib(this.#base?.rssBytes ?? 0),
      used: mib(this.#peak.usedBytes),
      usedBefore: mib(this.#base?.usedBytes ?? 0),
      usedAfter: mib(this.#last.usedBytes),
      workMs: Math.round(this.#peak.workMs),
      largestBytes: this.#peak.largestBytes,
    };
  }

  /** Tells the child process to run the function that its script registered as `name`, and resolves with the result. */
  async command(name: string, timeoutMs: number): Promise<unknown> {
    this.#process.writeLine(name);
    await this.#until(() => this.#results.length > 0, `the end of "${name}"`, timeoutMs);
    return this.#results.shift();
  }

  /**
   * Takes the child's current memory usage as the baseline, and starts to enforce the limits on memory growth, buffer
   * size and event loop blocking.
   */
  startCounting(): void {
    this.#base = this.#last;
    this.#peak = { ...this.#last, workMs: 0 };
  }

  /**
   * Waits until `count` reaches `wanted`, and fails if the count stops growing. There is no overall timeout, because
   * the total time depends on how busy the machine is.
   */
  async untilCount(count: () => number, wanted: number, description: string): Promise<void> {
    while (count() < wanted) {
      const before = count();
      const next = `more ${description}, after ${before} of ${wanted}`;
      await this.#until(() => count() > before, next, MAX_MS_WITHOUT_PROGRESS);
    }
  }

  check(): void {
    if (this.#trouble !== null) throw new Error(`${this.#trouble}\n${this.#describe()}`);
  }

  /**
   * Tells the process to stop reading commands, and waits for it to exit by itself. Fails if a leaked socket or timer
   * keeps the process alive.
   */
  async end(): Promise<void> {
    this.check();
    this.#process.writeLine('end');
    await waitFor(() => this.#process.hasExited, {
      description: 'the end of the process',
      details: () => this.#describe(),
    });
    const { end } = this.#process;
    if (end !== 'exit code 0')
      throw new Error(`It exited with ${String(end)}
${this.#describe()}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.kill();
  }

  async #until(condition: () => boolean, description: string, timeoutMs: number): Promise<void> {
    await waitFor(() => this.#trouble !== null || condition(), {
      timeoutMs,
      description,
      details: () => this.#describe(),
    });
    this.check();
  }

  /** Describes what is wrong with the process. Null if it is healthy. */
  get #trouble(): string | null {
    const silentMs = performance.now() - this.#aliveMs;
    if (this.#failures.length > 0)
      return `The process under test reported: ${this.#failures.slice(0, 5).join('\n')}`;
    if (this.#process.end !== null) return `The process under test has exited: ${this.#process.end}`;
    if (silentMs > MAX_SILENCE_MS)
      return `The process under test hangs: no report for ${Math.round(silentMs)} ms`;
    const { workMs, largestBytes, rssBytes } = this.#peak;
    if (this.#base === null) return null;
    if (workMs > MAX_WORK_MS) return `Its event loop was blocked for ${Math.round(workMs)} ms`;
    if (largestBytes > this.#limits.largestBytes) return `It has requested a buffer of ${largestBytes} bytes`;
    const growthBytes = rssBytes - this.#base.rssBytes;
    if (growthBytes > this.#limits.growthBytes) return `It has grown by ${Math.round(growthBytes / MIB)} MiB`;
    return null;
  }

  #describe(): string {
    const logs = this.#logs.map((log) => log.describe());
    return [...logs, JSON.stringify(this.figures), this.#process.logTail(60)].join('\n');
  }

  #receive(text: string): void {
    const line = JSON.parse(text) as SubjectLine;
    switch (line.line) {
      case 'alive': {
        this.#aliveMs = performance.now();
        this.#last = line.vitals;
        const { rssBytes, usedBytes, workMs, largestBytes } = this.#peak;
        this.#peak = {
          rssBytes: Math.max(rssBytes, line.vitals.rssBytes),
          usedBytes: Math.max(usedBytes, line.vitals.usedBytes),
          workMs: Math.max(workMs, line.vitals.workMs),
          largestBytes: Math.max(largestBytes, line.vitals.largestBytes),
        };
        break;
      }
      case 'read':
        for (const log of this.#logs) log.wasRead(line.port, line.bytes);
        break;
      case 'failure':
        this.#failures.push(line.what);
        break;
      case 'done':
        this.#results.push(line.result);
        break;
    }
  }
}
