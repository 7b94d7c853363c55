import { EventEmitter } from 'node:events';

import type { Routes } from '../network/redirect';
import { ExitWarnings, NameLookUps, TimeSlicer } from './processWide';
import type { SimulatedNames } from './SimulatedNames';

/** Node's own `setImmediate`, saved before `simulateTime` replaces it. */
const realSetImmediate = setImmediate;

/** Each event advances the clock by at least this much, so that no two events have the same time. */
const STEP_MS = 0.002;
/** These two limits end a simulation that would run forever. They are many times what any schedule needs. */
const MAX_EVENTS = 5_000_000;
const MAX_MS = 36_000_000;
const EVENTS_PER_TURN = 200;

export interface Handle {
  readonly description: string;
  close(): void;
}

/**
 * The timers, sockets and pending events of one simulated process. Each member has its own process, and the servers and
 * the test driver share one.
 */
export class SimulatedProcess {
  state: 'running' | 'stalled' | 'dead' = 'running';
  routes: Routes = {};
  names: SimulatedNames | undefined;
  /** Stands in for Node's `process`, so that a member's exit listener disappears when the member is killed. */
  readonly emitter = new EventEmitter();
  /**
   * The library has one `ExitWarnings`, `TimeSlicer` and `NameLookUps` per process, so each simulated process needs
   * its own.
   */
  readonly exitWarnings = new ExitWarnings(this.emitter);
  readonly timeSlicer = new TimeSlicer();
  readonly lookUps = new NameLookUps();
  readonly handles = new Set<Handle>();
  /** Events that became due during a stall. */
  readonly overdue: SimulatedEvent[] = [];
}

export interface SimulatedEvent {
  readonly process: SimulatedProcess;
  dueMs: number;
  /** Null if the event is cancelled. */
  run: (() => void) | null;
}

/**
 * A simulated event loop whose clock jumps to the next event. Each event belongs to one simulated process. As in Node,
 * the promise callbacks that an event triggers all run before the next event, so they run in that same process.
 */
export class Simulation {
  nowMs = 1_000;
  current = new SimulatedProcess();
  /** The pending events, latest first. Most new events are due soon, so they are inserted near the end. */
  #events: SimulatedEvent[] = [];
  #count = 0;

  /**
   * Schedules an event for this process. Events that are due at the same time run in the order in which they were
   * posted.
   */
  post(process: SimulatedProcess, delayMs: number, run: () => void): SimulatedEvent {
    const event = { process, dueMs: this.nowMs + delayMs, run };
    this.#insert(event);
    return event;
  }

  resume(process: SimulatedProcess): void {
    if (process.state !== 'stalled') return;
    process.state = 'running';
    for (const event of process.overdue.splice(0).reverse()) this.#events.push(event);
  }

  kill(process: SimulatedProcess): void {
    process.state = 'dead';
    for (const handle of process.handles) handle.close();
  }

  /** Runs events until the promise that `program` returns has resolved or rejected. */
  run(program: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      let isOver = false;
      const step = (): void => {
        if (isOver) return;
        realSetImmediate(step);
        const event = this.#next();
        if (event !== undefined && this.#count < MAX_EVENTS && this.nowMs < MAX_MS) {
          event.run?.();
          return;
        }
        isOver = true;
        if (event === undefined) reject(new Error('everything waits, and no timer runs'));
        else reject(new Error(this.nowMs < MAX_MS ? 'a loop does not back off' : 'a step does not end'));
      };
      program()
        .finally(() => (isOver = true))
        .then(resolve, reject);
      for (let n = 0; n < EVENTS_PER_TURN; n += 1) realSetImmediate(step);
    });
  }

  #next(): SimulatedEvent | undefined {
    // Drop cancelled events now and then, because most timeouts are cancelled long before they are due.
    if ((this.#count += 1) % 500 === 0) this.#events = this.#events.filter(({ run }) => run !== null);
    for (let event = this.#events.pop(); event !== undefined; event = this.#events.pop()) {
      const { process, dueMs, run } = event;
      if (run === null || process.state === 'dead') continue;
      if (process.state === 'stalled') process.overdue.push(event);
      else {
        this.nowMs = Math.max(this.nowMs + STEP_MS, dueMs);
        this.current = process;
        return event;
      }
    }
    return undefined;
  }

  #insert(event: SimulatedEvent): void {
    const events = this.#events;
    let index = events.length;
    for (
      let other = events.at(-1);
      other !== undefined && other.dueMs <= event.dueMs;
      other = events[index - 1]
    ) {
      events[index] = other;
      index -= 1;
    }
    events[index] = event;
  }
}
