import timers from 'node:timers';
import timerPromises from 'node:timers/promises';

import type { Handle, SimulatedEvent, SimulatedProcess, Simulation } from './Simulation';

const EPOCH_MS = Date.UTC(2024, 0, 1);
const MAX_DELAY_MS = 2 ** 31 - 1;

type Callback = (...values: unknown[]) => void;

class Timer implements Handle {
  readonly #simulation: Simulation;
  readonly #process: SimulatedProcess;
  readonly #delayMs: number;
  readonly #fire: () => void;
  #event: SimulatedEvent | undefined;

  constructor(simulation: Simulation, delayMs: number, repeats: boolean, callback: () => void) {
    this.#simulation = simulation;
    this.#process = simulation.current;
    this.#delayMs = delayMs;
    this.#fire = () => {
      if (repeats) this.refresh();
      else this.close();
      callback();
    };
    this.refresh();
  }

  get description(): string {
    return `a timer of ${this.#delayMs} ms`;
  }

  refresh(): this {
    this.close();
    this.#event = this.#simulation.post(this.#process, this.#delayMs, this.#fire);
    this.#process.handles.add(this);
    return this;
  }

  /** Does nothing. A timer that is left running counts as a leak, even if it would not keep the process alive. */
  unref(): this {
    return this;
  }

  close(): void {
    if (this.#event) this.#event.run = null;
    this.#process.handles.delete(this);
  }
}

/** Permanently replaces the clocks and timers of this process with simulated ones. */
export function simulateTime(current: () => Simulation): void {
  const starter =
    (repeats: boolean) =>
    (callback: Callback, ms = 1, ...values: unknown[]): Timer => {
      const delayMs = ms >= 1 && ms <= MAX_DELAY_MS ? Math.trunc(ms) : 1; // as in Node
      return new Timer(current(), delayMs, repeats, () => callback(...values));
    };
  const clear = (timer?: Timer | null): void => timer?.close();
  const simulated = {
    setTimeout: starter(false),
    setInterval: starter(true),
    setImmediate: (callback: Callback, ...values: unknown[]) =>
      new Timer(current(), 0, false, () => callback(...values)),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  Object.assign(globalThis, simulated);
  Object.assign(timers, simulated);
  Object.assign(timerPromises, {
    setTimeout: (ms: number) => new Promise((resolve) => simulated.setTimeout(resolve, ms)),
    setImmediate: () => new Promise((resolve) => simulated.setImmediate(resolve)),
  });
  Date.now = () => EPOCH_MS + Math.floor(current().nowMs);
  process.hrtime.bigint = () => BigInt(Math.round(current().nowMs * 1e6));
  performance.now = () => current().nowMs;
  performance.eventLoopUtilization = () => ({ idle: 0, active: 0, utilization: 0 });
}
