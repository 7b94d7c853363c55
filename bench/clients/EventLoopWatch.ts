import { monitorEventLoopDelay } from 'node:perf_hooks';

import { cpuMs } from '../../spec/support/cpuMs';
import { percentilesOf, type EventLoopFigures, type Percentiles } from './job';

const RESOLUTION_MS = 1;

/** Measures how long this process blocks its event loop. */
export class EventLoopWatch {
  readonly #delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  readonly #worksMs: number[] = [];
  #lastCpuMs = 0;
  #timer: NodeJS.Timeout | undefined;

  begin(): void {
    this.#lastCpuMs = cpuMs();
    this.#delays.enable();
    this.#timer = setInterval(() => this.#sample(), RESOLUTION_MS);
  }

  end(): EventLoopFigures {
    clearInterval(this.#timer);
    this.#sample();
    this.#delays.disable();
    return { delayMs: this.#delayMs(), workMs: percentilesOf(this.#worksMs) };
  }

  #sample(): void {
    const now = cpuMs();
    this.#worksMs.push(now - this.#lastCpuMs);
    this.#lastCpuMs = now;
  }

  #delayMs(): Percentiles {
    const beyondResolution = (ns: number): number => Math.max(0, ns / 1e6 - RESOLUTION_MS);
    return {
      p50: beyondResolution(this.#delays.percentile(50)),
      p99: beyondResolution(this.#delays.percentile(99)),
      max: beyondResolution(this.#delays.max),
    };
  }
}
